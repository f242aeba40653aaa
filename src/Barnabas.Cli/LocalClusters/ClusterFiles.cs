using System.Globalization;
using System.Net;
using Barnabas.Cli.Server;
using Barnabas.Cli.Storage;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Raft;
using Barnabas.Raft.Formatting;
using Barnabas.Storage.Context;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary>Writes the configuration of a new cluster's nodes, and formats their data directories. Stateless.</summary>
internal static class ClusterFiles
{
    /// <summary>The configuration of a node.</summary>
    /// <param name="id">The node's id, starting at 1.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="firstPort">The first of three port ranges, each with one port per node: for clients, controllers and consoles.</param>
    /// <param name="dataDirectory">The full path.</param>
    public static string Configuration(int id, int nodes, int firstPort, string dataDirectory)
    {
        string voters = string.Join(',', Enumerable.Range(1, nodes).Select(voter => string.Create(CultureInfo.InvariantCulture, $"{voter}@localhost:{firstPort + nodes + voter - 1}")));
        int consolePort = firstPort + (2 * nodes) + id - 1;
        string console = consolePort > IPEndPoint.MaxPort ? "" : string.Create(CultureInfo.InvariantCulture, $"{HttpService.Automatic}:{consolePort}");
        return string.Create(CultureInfo.InvariantCulture, $"""
            # Node {id} of {nodes} on this machine, made by 'barnabas cluster start'. Changes count from the next start of the node.
            node.id={id}

            # Every node is a broker, and one of the controllers, which elect the active one.
            process.roles=broker,controller
            controller.quorum.voters={voters}

            # Clients use the first address, the other nodes also the second.
            listeners=PLAINTEXT://localhost:{firstPort + id - 1},CONTROLLER://localhost:{firstPort + nodes + id - 1}
            controller.listener.names=CONTROLLER

            # The web console, the schema registry, metrics and health checks, on loopback. If the port is taken, the node runs without them.
            barnabas.http.listener={console}

            log.dirs={dataDirectory.Replace("\\", "\\\\", StringComparison.Ordinal)}

            # Topics wait until enough nodes have started once, so that none gets fewer replicas.
            default.replication.factor={Math.Min(nodes, DefaultReplicas.MaxFactor)}

            """);
    }

    /// <summary>Formats the data directory of a node that has none: a new one, or one whose disk was replaced.</summary>
    /// <exception cref="ToolException">The directory cannot be written.</exception>
    public static void Format(string directory, int nodeId, string clusterId, ToolContext context, params VersionedRecord[] users)
    {
        var records = new InitialFeatures(null, [], isDynamic: false).Records.Concat(users);
        try
        {
            new StorageFormatter(new StorageContext(context.Time, context.Random), context.Random).Format(new FormatOptions
            {
                LogDirectories = [directory],
                MetadataDirectory = directory,
                ClusterId = clusterId,
                NodeId = nodeId,
                BootstrapRecords = [.. records.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
            });
        }
        catch (Exception e) when (e is RaftStorageException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{directory} cannot be formatted: {e.Message}", e);
        }
    }
}
