/**
 * A certificate for tests, for the name `log.service.folkmoot`, signed by itself and good for a hundred
 * years. Made by `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 36500`.
 */

export const testCertificate = `-----BEGIN CERTIFICATE-----
MIIBtjCCAVygAwIBAgIUD2KgxhFX05OkxIGh1JYqdfSq4lUwCgYIKoZIzj0EAwIw
HzEdMBsGA1UEAwwUbG9nLnNlcnZpY2UuZm9sa21vb3QwIBcNMjYxMTIyMTc1MjIy
WhgPMjEyNjEwMjkxNzUyMjJaMB8xHTAbBgNVBAMMFGxvZy5zZXJ2aWNlLmZvbGtt
b290MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEDbU0E1Z4YaF2wraNlfgMYxuW
zYFM09LuYM2K88H3nT2e1J4dMuMiI1l1dpi51jm4yn/v7UrDCSeq1Jclb8qEz6N0
MHIwHQYDVR0OBBYEFM0qsexQFS1s5qTyP3wKxvu6ne7RMB8GA1UdIwQYMBaAFM0q
sexQFS1s5qTyP3wKxvu6ne7RMA8GA1UdEwEB/wQFMAMBAf8wHwYDVR0RBBgwFoIU
bG9nLnNlcnZpY2UuZm9sa21vb3QwCgYIKoZIzj0EAwIDSAAwRQIgY1ZpBdTohXKb
sOIIFMS9bRRDqdgoKHluHEusuAfMsw4CIQCIdv6WwyzayvfOZ7TKqcd7vFMkEIOo
bKo2qdSCyWUdfQ==
-----END CERTIFICATE-----`;

/** Known to everybody: of no use but here. */
export const testKey = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQge3HzBDqpsfOB/j6b
DINlB08IJZyekl0vLubfltv//9WhRANCAAQNtTQTVnhhoXbCto2V+AxjG5bNgUzT
0u5gzYrzwfedPZ7Unh0y4yIjWXV2mLnWObjKf+/tSsMJJ6rUlyVvyoTP
-----END PRIVATE KEY-----`;
