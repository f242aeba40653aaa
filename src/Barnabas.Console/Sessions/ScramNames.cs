using Barnabas.Client.Administration.Security;
using Barnabas.Network.Sasl;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Relates SASL's names of mechanisms to the codes of stored credentials. Pure.</summary>
internal static class ScramNames
{
    public static ScramMechanism Parse(string name) => name switch
    {
        SaslMechanisms.ScramSha256 => ScramMechanism.Sha256,
        SaslMechanisms.ScramSha512 => ScramMechanism.Sha512,
        _ => ScramMechanism.Unknown,
    };

    public static string Of(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? SaslMechanisms.ScramSha256 : SaslMechanisms.ScramSha512;
}
