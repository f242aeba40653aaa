using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>The small znodes about the cluster as a whole. Stateless.</summary>
internal static class ClusterZnodes
{
    public static byte[] WriteId(string id) => ZnodeJson.ToBytes(new() { ["version"] = "1", ["id"] = id });

    public static string ReadId(byte[] data) => ZnodeJson.Parse(data).Text("id");

    public static byte[] WriteEpoch(int epoch) => Encoding.UTF8.GetBytes($"{epoch}");

    public static int ReadEpoch(byte[] data) => int.Parse(data, CultureInfo.InvariantCulture);

    /// <summary>Kafka never had a feature that a ZooKeeper-mode cluster could finalize.</summary>
    public static byte[] WriteFeatures() => ZnodeJson.ToBytes(new() { ["features"] = new JsonObject(), ["version"] = 2, ["status"] = 1 });

    public static byte[] WriteProducerIds(int nodeId, long first, long next) =>
        ZnodeJson.ToBytes(new() { ["version"] = 1, ["broker"] = nodeId, ["block_start"] = $"{first}", ["block_end"] = $"{next - 1}" });

    public static long ReadNextProducerId(byte[] data) => ZnodeJson.Parse(data).Long("block_end") + 1;

    /// <summary><c>/migration</c>: how far the metadata log has been copied to ZooKeeper.</summary>
    public static byte[] WriteMigration(ControllerClaim writer, MetadataProvenance written) => ZnodeJson.ToBytes(new()
    {
        ["version"] = 0,
        ["kraft_controller_id"] = writer.NodeId,
        ["kraft_controller_epoch"] = writer.QuorumEpoch,
        ["kraft_metadata_offset"] = written.LastOffset,
        ["kraft_metadata_epoch"] = written.LastEpoch,
    });

    public static long ReadMigratedOffset(byte[] data) => ZnodeJson.Parse(data).Long("kraft_metadata_offset");

    public static byte[] WriteDirectoryFailure(int brokerId) => ZnodeJson.ToBytes(new() { ["version"] = 1, ["broker"] = brokerId, ["event"] = 1 });

    public static int ReadDirectoryFailure(byte[] data) => ZnodeJson.Parse(data).Int("broker");
}
