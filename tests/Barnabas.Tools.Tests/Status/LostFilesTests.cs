using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Status;

/// <summary>A node whose topic has one replica loses files, or keeps files that nobody needs. Each remedy is carried out.</summary>
[Slow]
public sealed class LostFilesTests : IDisposable
{
    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";

    private readonly TemporaryDirectory _files = new();
    private readonly string _address = $"127.0.0.1:{Ports.NextRow(1)}";

    private OnCall Person => new(_address);

    private string Data => _files.Combine("data");

    private Dictionary<string, string> Settings => new()
    {
        ["node.id"] = "1",
        ["listeners"] = $"PLAINTEXT://{_address}",
        ["log.dirs"] = Data.Replace('\\', '/'),
        ["metadata.log.dir"] = _files.Combine("metadata").Replace('\\', '/'),
    };

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Only_replica_takes_writes_again_after_format_with_replace()
    {
        await WriteTwoRecordsAsync();
        Directory.Delete(Data, recursive: true);
        string file = _files.Combine("server.properties");
        await File.WriteAllLinesAsync(file, Settings.Select(static pair => $"{pair.Key}={pair.Value}"));

        (await OurTool.RunAsync("storage", ["format", "-t", ClusterId, "-c", file, "--replace"])).Succeeded();

        await using var replaced = await StartAsync();
        await Person.SeesNoProblemAsync();
        await Person.RunAsync("console-producer --topic orders", "new\n");
        await Person.ReadsAsync("get-offsets --topic orders", "orders:0:1");
    }

    [Fact]
    public async Task Only_replica_waits_for_an_empty_directory_and_everything_names_the_same_election()
    {
        const string Election = "barnabas leader-election --bootstrap-server HOST:PORT --election-type unclean --topic orders --partition 0";
        await WriteTwoRecordsAsync();
        Directory.Delete(Data, recursive: true);
        await using var emptied = await StartAsync();

        await Person.ReadsAsync("cluster status", "waits for the missing log directory of broker 1", Election);
        await Person.ReadsAsync("why partition orders-0", Election);
        ToolResult refused = (await Person.TryAsync("leader-election --election-type unclean --all-topic-partitions")).Failed();
        Assert.Contains(Election, refused.Out + refused.Error);

        await Person.RunAsync(Election.Replace("barnabas ", "").Replace("--bootstrap-server HOST:PORT ", ""));
        await Person.SeesNoProblemAsync();
    }

    [Fact]
    public async Task Node_without_its_meta_properties_starts_when_the_file_is_written_again()
    {
        await WriteTwoRecordsAsync();
        string file = Path.Combine(Data, MetaProperties.FileName);
        File.Delete(file);

        Assert.Contains("restore that file", (await Assert.ThrowsAsync<BrokerStartException>(() => StartAsync())).Message);
        await File.WriteAllLinesAsync(file, ["version=1", $"cluster.id={ClusterId}", "node.id=1"]);

        await using var repaired = await StartAsync();
        await Person.SeesNoProblemAsync();
        await Person.ReadsAsync("get-offsets --topic orders", "orders:0:2");
    }

    [Fact]
    public async Task Large_strays_are_named_with_their_size_until_they_are_deleted()
    {
        await using var node = await StartAsync(new FaultyDisk { Total = 10 << 20, Usable = 5 << 20 });
        string stray = Path.Combine(Data, $"bulk-0.{Guid.Empty:N}-stray");
        Directory.CreateDirectory(stray);
        Grow(1 << 19);
        await Person.SeesNoProblemAsync();

        Grow(2 << 20);
        await Person.SeesAmongOthersAsync("strays-large", $"{Path.GetFileName(stray)} has 2");
        Directory.Delete(stray, recursive: true);
        await Person.SeesNoProblemAsync();

        void Grow(long bytes)
        {
            using FileStream segment = File.OpenWrite(Path.Combine(stray, "00000000000000000000.log"));
            segment.SetLength(bytes);
        }
    }

    private async Task WriteTwoRecordsAsync()
    {
        await using var node = await StartAsync();
        await Person.RunAsync("topics create orders --partitions 1");
        await Person.RunAsync("console-producer --topic orders", "first\nsecond\n");
    }

    private Task<KafkaBroker> StartAsync(IDisk? disk = null) => KafkaBroker.StartAsync(
        new BrokerOptions { Configuration = BrokerConfiguration.Parse(Settings), ClusterId = ClusterId, Disk = disk ?? FileDisk.Instance });
}
