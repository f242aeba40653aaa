using Barnabas.Metadata.Features;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>The feature levels that a new cluster starts with.</summary>
public sealed class InitialLevelTests : IDisposable
{
    /// <summary>Beside meta.properties, the only file that Apache Kafka 4.4's <c>storage format</c> writes.</summary>
    private const string ApacheSnapshot =
        "AAAAAAAAAAAAAABHAAAAAAJwWTZ6ACAAAAAAAAABorPalSMAAAGis9qVI///////////////////AAAAASoAAAAIAAAAAxYAAAAAAaKz2pMxAAAAAAAAAAAAAQAAAPEAAAAAApU1uxgA"
        + "AAAAAAUAAAGis9qWWwAAAaKz2pZb//////////////////8AAAAGOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AIQAAWgAAAgFOAQwAIWVsaWdpYmxlLmxlYWRlci5yZXBsaWNhcy52"
        + "ZXJzaW9uAAEAADQAAAQBKAEMAA5ncm91cC52ZXJzaW9uAAEAADQAAAYBKAEMAA5zaGFyZS52ZXJzaW9uAAIAADgAAAgBLAEMABBzdHJlYW1zLnZlcnNpb24AAQAAQAAACgE0AQwAFHRy"
        + "YW5zYWN0aW9uLnZlcnNpb24AAgAAAAAAAAAAAAcAAAA/AAAAAAJ01bPWACAAAAAAAAABorPaloAAAAGis9qWgP//////////////////AAAAARoAAAAIAAAABAYAAAAA";

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-levels-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task A_new_cluster_has_the_levels_of_Kafka_4_3_until_it_is_upgraded()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.RestartAsync();
        Assert.Equal((30, 1), LevelsOf(broker));
        Assert.Equal(ErrorCode.UnsupportedVersion, (await broker.CallAsync(new UnregisterControllerRequest { ControllerId = 7 }, 0)).ErrorCode);

        UpdateFeaturesRequest upgrade = new()
        {
            FeatureUpdates =
            [
                new() { Feature = FeatureName.MetadataVersion, MaxVersionLevel = 33 },
                new() { Feature = FeatureName.ShareVersion, MaxVersionLevel = 2 },
            ],
        };
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(upgrade, 2)).ErrorCode);
        await broker.RestartAsync();
        Assert.Equal((33, 2), LevelsOf(broker));
        Assert.Equal(ErrorCode.ControllerIdNotRegistered, (await broker.CallAsync(new UnregisterControllerRequest { ControllerId = 7 }, 0)).ErrorCode);
        Assert.Contains("is a voter", (await broker.CallAsync(new UnregisterControllerRequest { ControllerId = 1 }, 0)).ErrorMessage);
    }

    [Fact]
    public async Task The_levels_that_Kafka_4_4_has_formatted_with_are_written_to_the_log_for_the_other_nodes()
    {
        string log = Directory.CreateDirectory(Path.Combine(_root, "__cluster_metadata-0")).FullName;
        await File.WriteAllBytesAsync(Path.Combine(log, "00000000000000000000-0000000000.checkpoint"), Convert.FromBase64String(ApacheSnapshot));
        await File.WriteAllLinesAsync(
            Path.Combine(_root, "meta.properties"), ["version=1", "node.id=9", "cluster.id=4L6g3nShT-eMCtK--X86sw", "directory.id=07R5amHmR32VDA6jHkGbTA"]);

        await using var site = await QuorumSite.StartAsync(
            static options => options with { Disk = FileDisk.Instance }, $"log.dirs={_root}", $"metadata.log.dir={_root}");
        var features = (await site.StartBrokerAsync(1)).Image.Features;

        Assert.Equal((33, 2), (features.MetadataVersion.Level, features.LevelOf(FeatureName.ShareVersion)));
    }

    private static (int Metadata, int Share) LevelsOf(EmbeddedBroker broker) =>
        (broker.Broker.Image.Features.MetadataVersion.Level, broker.Broker.Image.Features.LevelOf(FeatureName.ShareVersion));
}
