using Barnabas.Protocol.Configuration;

namespace Barnabas.Tools.Running;

/// <summary>The versions that tools print. Stateless.</summary>
internal static class ToolVersion
{
    /// <summary>The Kafka release whose tools these correspond to.</summary>
    public const string Kafka = "4.3.0";

    public static string Own => BuildVersion.Current;
}
