using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Brokers;

/// <summary>The name and version that this client reports to brokers (KIP-511). Immutable.</summary>
internal static class ClientSoftware
{
    public const string Name = "barnabas-dotnet";

    public static string Version => BuildVersion.Current;
}
