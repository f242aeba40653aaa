using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;

static class Msk
{
    public static ProducerOptions Options(string servers, Func<Task<(string Token, long ExpiryMs)>> sign) => new()
    {
        BootstrapServers = servers,
        SecurityProtocol = SecurityProtocol.SaslSsl,
        Sasl = SaslOptions.OAuthBearer(async cancellation =>
        {
            var signed = await sign().WaitAsync(cancellation);
            return new OAuthToken(signed.Token, DateTimeOffset.FromUnixTimeMilliseconds(signed.ExpiryMs));
        }),
    };
}
