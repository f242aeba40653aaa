using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;

namespace Barnabas.Operations.Settings;

/// <summary>Reads a <see cref="Retention"/> from the settings that a cluster has described. Stateless.</summary>
internal static class DescribedRetention
{
    /// <summary>Null if the cluster does not report the retention.</summary>
    public static Retention? Of(ConfigDescription? settings) =>
        settings?.Find(Retention.Time)?.Value is null ? null : Retention.Of(key => settings.Find(key)?.Value);
}
