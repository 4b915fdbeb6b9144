/** The ordinary day of test/integration/metrics, until the first lost machines have been reaped. */

import { falseAlertsIn } from '../test/integration/metrics/day.ts';
import { stressScenario } from './support/scenario.ts';

export default stressScenario({
  about: 'deploys and replaced machines raise no critical alert, and no warning that lasts',
  options: { hours: 26 },
  async run({ hours }) {
    const alerts = await falseAlertsIn(hours);
    return { ok: alerts === '', ran: hours, lines: [alerts] };
  },
});
