using Azure.Core;
using Barnabas.Client.Producing;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;

static class EventHubs
{
    public static ProducerOptions Options(string name, TokenCredential credential) => new()
    {
        BootstrapServers = $"{name}.servicebus.windows.net:9093",
        SecurityProtocol = SecurityProtocol.SaslSsl,
        Sasl = SaslOptions.OAuthBearer(async cancellation =>
        {
            var request = new TokenRequestContext([$"https://{name}.servicebus.windows.net/.default"]);
            AccessToken token = await credential.GetTokenAsync(request, cancellation);
            return new OAuthToken(token.Token, token.ExpiresOn);
        }),
        ConnectionsMaxIdleMs = 180_000,
        MetadataMaxAgeMs = 180_000,
    };
}
