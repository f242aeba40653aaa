using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Completion;
using Barnabas.Cli.Kubernetes;
using Barnabas.Cli.LocalClusters;
using Barnabas.Cli.Processes;
using Barnabas.Cli.Restoring;
using Barnabas.Cli.SecureClusters;
using Barnabas.Cli.Server;
using Barnabas.Cli.Storage;
using Barnabas.Cli.ZooKeeper;
using Barnabas.Storage.Disk;
using Barnabas.Tools;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.Dumping;
using Barnabas.Tools.MetadataShell;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Running;

namespace Barnabas.Cli;

/// <summary>The executable's commands by name, apart from running a broker. Stateless.</summary>
internal static class CommandCatalog
{
    private static readonly string[] Own = ["console", "storage", "undo", "restore", "revert", "mirror", "kubernetes", "completion"];

    public static Tool? Find(string name) => name switch
    {
        "console" => new ConsoleTool(),
        "storage" => new StorageTool(),
        "undo" => new UndoTool(),
        "restore" => new RestoreTool(),
        "revert" => new RevertTool(),
        "mirror" => new MirrorTool(new MirrorEnvironment(SyncWithDirectories)),
        "kubernetes" => new KubernetesTool(PodProperties.FindErrorAsync),
        // Kafka's tool, plus the commands for local and for secure clusters.
        "cluster" => new ClusterTool(static cluster => [.. LocalClusterTool.All(cluster), .. SecureClusterTool.All(cluster)]),
        "completion" => new CompletionTool(),
        "dump-log" => new DumpLogTool(IsPublicKey) { WarnOfLog = LeftJournal.WarnOfLog },
        "metadata-shell" => new MetadataShellTool(IsPublicKey),
        _ => ToolCatalog.Find(name),
    };

    public static IEnumerable<Tool> All() => ToolCatalog.Names.Concat(Own).Select(static name => Find(name)!);

    /// <summary>The executable's command line without the tools.</summary>
    public static RootCommand Root() => new("Barnabas: Apache Kafka for .NET, in one process.")
    {
        new Command("server", "Starts, stops or checks a broker.")
        {
            ServerStartCommand.Create(), ServerCheckCommand.Create(), new StopCommand(ServerKind.Broker).Create(), ServerHealthCommand.Create(),
        },
        ZooKeeperCommand.Create(),
    };

    /// <summary>The complete command line, including the tools.</summary>
    public static RootCommand Root(ToolContext context)
    {
        var root = Root();
        foreach (var tool in All())
        {
            root.Add(tool.ToCommand(context));
        }

        return root;
    }

    /// <summary>Also syncs the name of the file's directory, which may be new.</summary>
    private static void SyncWithDirectories(FileStream file)
    {
        SystemSync.File(file.SafeFileHandle, file.Name);
        string directory = Path.GetDirectoryName(file.Name)!;
        SystemSync.Directory(directory);
        SystemSync.Directory(Path.GetDirectoryName(directory) ?? directory);
    }

    /// <summary>As in DescribeConfigs, an unknown key may be a secret.</summary>
    private static bool IsPublicKey(string key) => ConfigTable.Broker.TryFindWithListenerPrefix(key, out var definition) && !definition.IsSensitive;
}
