using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Broker.Configuration;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Tests.Running;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary>The exports, the profiles and the folder of <c>cluster init</c> that earlier releases wrote.</summary>
public sealed class EarlierFilesTests : Workstation
{
    private const string Order =
        """{"type":"record","name":"Order","fields":[{"name":"item","type":"string"},{"name":"total","type":"int"}]}""";

    private static readonly string Folder = Repository.Data("released", "tools");

    public static TheoryData<string> Releases => [.. Directory.GetDirectories(Folder).Select(static path => Path.GetFileName(path))];

    protected override Dictionary<string, string> BrokerSettings => new()
    {
        ["log.retention.ms"] = "-1",
        ["log.message.timestamp.after.max.ms"] = $"{long.MaxValue}",
    };

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Exports_import_into_fewer_partitions(string release)
    {
        await Kafka.CreateTopicAsync("copy");
        await LinesAsync("produce copy --input json", Sample(release, "export.jsonl"));

        var records = await ReadAsync("copy");
        Assert.Equal([[.. "alice"u8], [0, 0, 0, 200], [.. "bob"u8]], records.Select(static one => one.Key));
        Assert.Equal([[.. "Köln\n\"x\""u8], [0xed, 0xa0, 0x80], null], records.Select(static one => one.Value));
        Assert.Equal([[0xff, 0], null], records[0].Headers.Select(static one => one.Value));
        Assert.Equal([0, 1, 2], records.Select(static one => one.Timestamp % 1000));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Exports_of_Avro_arrive_as_Avro(string release)
    {
        byte[] id = await RegisterAsync("orders-value", Order, $"--url {Kafka.SchemaRegistryUrl}");
        byte[] book = [.. id, 8, .. "book"u8, 0xc8, 1], pen = [.. id, 6, .. "pen"u8, 2];

        await LinesAsync(
            $"produce orders -p 0 --input json --schema-registry {Kafka.SchemaRegistryUrl}",
            Sample(release, "export-avro.jsonl") + Sample(release, "export-decoded.jsonl"));

        Assert.Equal([book, pen, book, pen], (await ReadAsync("orders")).Select(static one => one.Value));
    }

    /// <summary>The console of 0.5.0 wrote text and Base64 without a checksum.</summary>
    [Theory]
    [InlineData("Hex", "ff 01", "/wE=")]
    [InlineData("Long", "1", "AAAAAAAAAAE=")]
    [InlineData("Float", "1.5", "P8AAAA==")]
    [InlineData("Text", "ö1", "9jE=")]
    [InlineData("JSON", """\"+1\" """, "Ilx1MDAyQjEi")]
    [InlineData("Avro", """{\"item\":\"pen\",\"total\":1}""", "AAAAAAEGcGVuAg==")]
    public async Task A_download_imports_unless_it_was_edited(string format, string text, string base64)
    {
        await RegisterAsync("sales-value", Order, $"--url {Kafka.SchemaRegistryUrl}");
        string command = $"produce orders --input json --schema-registry {Kafka.SchemaRegistryUrl}";

        await LinesAsync(command, Download(text));
        Assert.Contains("disagree", await ErrorAsync(command, Download(text.Replace('1', '2'))));

        Assert.Equal(Convert.FromBase64String(base64), Assert.Single(await ReadAsync("orders")).Value);

        string Download(string value) =>
            $$"""[{"value":"{{value}}","valueSchema":{"id":1},"valueFormat":"{{format}}","valueBase64":"{{base64}}"}]""";
    }

    [Fact]
    public async Task A_download_without_its_schema_imports_with_a_warning_unless_a_registry_is_to_check_it()
    {
        const string Download = """[{"value":"{}","valueSchema":{"id":9},"valueFormat":"Avro","valueBase64":"AAAAAAkC"}]""";
        string checking = $"produce orders --input json --schema-registry {Kafka.SchemaRegistryUrl}";

        Assert.Contains("edits of value are ignored", await NotesAsync("produce orders --input json", Download));
        Assert.Contains("--prefer-base64", await ErrorAsync(checking, Download));
        await LinesAsync($"{checking} --prefer-base64", Download);

        Assert.Equal([[0, 0, 0, 0, 9, 2], [0, 0, 0, 0, 9, 2]], (await ReadAsync("orders")).Select(static one => one.Value));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Profiles_keep_their_login_and_their_marks(string release)
    {
        await UnpackAsync(release);
        Variables.Remove(ServersVariable);

        Assert.Equal(["admin", "staging"], await LinesAsync("completion --names profile"));
        Assert.Contains("staging is read-only", await ErrorAsync("topics delete orders --yes"));
        var admin = new ProfileStore(Variables.GetValueOrDefault).Load("admin");
        Assert.Equal(ClientSettings.Load("file", Path.Combine(Home, "prod", "admin.properties")), admin);
        Assert.Equal("SCRAM-SHA-512", AdminOptions.FromProperties(admin).Sasl?.Mechanism);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_clusters_folder_gets_nodes_and_certificates(string release)
    {
        await UnpackAsync(release);
        string root = Path.Combine(Home, "prod");
        using var authority = X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(root, "authority", "ca.pem")));

        // The clock stays in the sample's time, so that the test outlives its certificates.
        var time = new FakeTimeProvider(authority.NotBefore.ToUniversalTime().AddDays(30));
        (await OurTool.RunAsync("cluster", ["add-node", root, "--host", "localhost:49092"], time: time)).Succeeded();
        (await OurTool.RunAsync("cluster", ["renew", root], time: time)).Succeeded();

        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTime = time.GetUtcNow().LocalDateTime;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        foreach (int node in Enumerable.Range(1, 4))
        {
            Assert.Empty(BrokerConfiguration.Load(Path.Combine(root, $"node-{node}", "server.properties")).UnknownKeys);
            string renewed = Assert.Single(Directory.GetFiles(root, $"node-{node}.pem", SearchOption.AllDirectories));
            using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(renewed));
            Assert.True(chain.Build(certificate));
        }
    }

    private static string Sample(string release, string name) => File.ReadAllText(Path.Combine(Folder, release, name));

    private async Task UnpackAsync(string release)
    {
        await using var archive = new GZipStream(File.OpenRead(Path.Combine(Folder, release, "home.tar.gz")), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, Home, overwriteFiles: false);
    }
}
