using System.Text;

namespace Barnabas.Network.Sasl;

/// <summary>Logs in with PLAIN (RFC 4616), which sends the password in clear text. Immutable.</summary>
internal sealed class PlainLogin(SaslSettings settings) : SaslLogin(settings)
{
    private readonly byte[] _message = Encoding.UTF8.GetBytes($"\0{settings.Jaas.Require("username")}\0{settings.Jaas.Require("password")}");

    public override string Remedy => $"check the username and password in {PasswordSource}";

    public override Task RunAsync(ISaslChannel channel, CancellationToken cancellation) => channel.ExchangeAsync(_message);
}
