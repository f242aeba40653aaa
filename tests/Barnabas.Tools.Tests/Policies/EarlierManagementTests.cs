using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

/// <summary>
/// The claims of <c>apply</c>, the inherited limits and the origins that an earlier release has stored keep their effect.
/// tests/data/README.md describes the archives.
/// </summary>
[Slow]
public sealed class EarlierManagementTests
{
    private static readonly string Folder = Repository.Data("released", "managed");

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder).Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Claims_limits_and_origins_of_an_earlier_release_hold(string archive)
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        await using var kafka = await KafkaCluster.StartAsync(("log.dirs", copy.Combine("data")), ("log.retention.ms", "864000000"));
        var person = new OnCall(kafka.BootstrapServers);

        Assert.StartsWith("copying:backup/", kafka.Node(1).Broker.Image.Topics.Find("clicks")!.Origin);

        // Only the inherited limits say that the protected topic has had no limit before.
        Assert.Contains("prod.orders", $"{await person.SeesAsync("retention-paused")}");

        // Only the claims say that this setting came from the file.
        string file = copy.Combine("shop.yaml");
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("max.message.bytes: 2000000", ""));
        const string Describe = "configs --describe --topic prod.orders";
        Assert.Contains("max.message.bytes=2000000", await person.RunAsync(Describe));
        await person.RunAsync($"apply {file} --yes");
        Assert.DoesNotContain("max.message.bytes", await person.RunAsync(Describe));
    }
}
