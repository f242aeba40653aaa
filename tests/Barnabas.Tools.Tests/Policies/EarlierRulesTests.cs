using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

/// <summary>The rules that an earlier release has stored are still enforced. tests/data/README.md describes the archives.</summary>
[Slow]
public sealed class EarlierRulesTests
{
    private static readonly string Folder = Repository.Data("released", "rules");

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder).Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Rules_of_an_earlier_release_hold(string archive)
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        await using var kafka = await KafkaCluster.StartAsync(("log.dirs", copy.Combine("data")), ("log.retention.ms", "-1"));
        await CheckAsync(kafka);

        // Whatever this start wrote, the next one reads.
        await kafka.RestartAsync();
        await CheckAsync(kafka);

        var person = new OnCall(kafka.BootstrapServers);
        await person.RunAsync("topics delete prod.scratch --yes");
        await person.RunAsync("topics create prod.new");
    }

    private static async Task CheckAsync(KafkaCluster kafka)
    {
        Assert.Equal(
            """
            names: name=[a-z]+\.[a-z-]+
            production: prefix=prod. partitions=1..3 retention.ms=86400000.. compression.type=producer|zstd protected=true except=prod.scratch
            """.ReplaceLineEndings("\n"),
            kafka.RulesText());
        var person = new OnCall(kafka.BootstrapServers);
        (string Command, string Refusal)[] mistakes =
        [
            ("topics delete prod.orders --yes", "protects topic prod.orders"),
            ("topics set prod.orders retention=1h --yes", "retention.ms must be at least 86400000"),
            ("topics set prod.orders compression.type=gzip", "compression.type must be producer or zstd"),
            ("topics create prod.wide --partitions 5", "partitions must be from 1 to 3"),
            ("topics create Other", "name must match"),
        ];
        foreach (var (command, refusal) in mistakes)
        {
            Assert.Contains(refusal, (await person.TryAsync(command)).Failed().Error);
        }

        Assert.Contains("Legacy", await person.RunAsync("rules check"));
        string read = await person.RunAsync("console-consumer --topic prod.orders --partition 0 --offset 0 --max-messages 3");
        Assert.Equal("a book\na pen\na lamp\n", read.ReplaceLineEndings("\n"));
    }
}
