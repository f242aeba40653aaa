using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.LogDirs;

/// <summary>Log directories that get no new replicas (<c>cordoned.log.dirs</c>, KIP-1066). Stateless.</summary>
internal static class CordonedLogDirs
{
    private const string All = "*";

    public static bool Contain(BrokerConfiguration configuration, LogDirectory directory) =>
        configuration.Get(LogsConfigs.CordonedLogDirs) is IReadOnlyList<string> cordoned
        && cordoned.Any(path => path == All || LogDirectory.FullPath(path) == directory.DirectoryPath);
}
