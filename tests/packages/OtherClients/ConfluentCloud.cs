using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;

static class ConfluentCloud
{
    public static ProducerOptions WithApiKey(string servers, string key, string secret) => new()
    {
        BootstrapServers = servers,
        SecurityProtocol = SecurityProtocol.SaslSsl,
        Sasl = SaslOptions.Plain(key, secret),
    };

    public static SaslOptions WithOAuth(Func<CancellationToken, Task<(string Value, DateTimeOffset Expiry)>> provider) =>
        SaslOptions.OAuthBearer(async cancellation =>
        {
            var token = await provider(cancellation);
            return new OAuthToken(token.Value, token.Expiry)
            {
                Extensions = new Dictionary<string, string> { ["logicalCluster"] = "lkc-123456", ["identityPoolId"] = "pool-abcd" },
            };
        });
}
