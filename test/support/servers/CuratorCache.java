import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.x.discovery.ServiceCache;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.details.ServiceCacheListener;

/**
 * Prints what Curator's cache has of a service, at first and after each change, and registers an instance of another
 * one. Arguments: server, base path, service, other service, user:password.
 */
public class CuratorCache {
    public static void main(String[] args) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.builder().connectString(args[0])
            .retryPolicy(new RetryOneTime(100)).authorization("digest", args[4].getBytes()).build();
        client.start();
        ServiceInstance<Void> own = ServiceInstance.<Void>builder()
            .name(args[3]).id("from java").address("10.0.0.7").port(99).build();
        ServiceDiscovery<Void> discovery = ServiceDiscoveryBuilder.builder(Void.class)
            .client(client).basePath(args[1]).thisInstance(own).build();
        discovery.start();
        ServiceCache<Void> cache = discovery.serviceCacheBuilder().name(args[2]).build();
        cache.addListener(new ServiceCacheListener() {
            @Override
            public void cacheChanged() {
                print(cache);
            }

            @Override
            public void stateChanged(CuratorFramework changed, ConnectionState state) {}
        });
        cache.start();
        print(cache);
        Thread.sleep(Long.MAX_VALUE);
    }

    private static void print(ServiceCache<Void> cache) {
        System.out.println("cache: " + cache.getInstances().stream()
            .map(instance -> instance.getAddress() + ":" + instance.getPort())
            .sorted().collect(Collectors.joining(" ")));
    }
}
