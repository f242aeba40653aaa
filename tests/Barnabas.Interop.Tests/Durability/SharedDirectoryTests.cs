using Barnabas.Interop.Tests.Brokers;
using Barnabas.Interop.Tests.Groups;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>A data directory goes from one broker to the other, both ways, after a clean stop and after kill -9; and Apache Kafka's dump-log reads ours.</summary>
public sealed class SharedDirectoryTests(SharedTools tools) : IClassFixture<SharedTools>
{
    /// <summary>With real members where <paramref name="members"/>: their processes take long, and a stop and a kill of both brokers are there.</summary>
    [Theory]
    [InlineData(BrokerKind.Apache, RestartTests.Ending.Terminated, true)]
    [InlineData(BrokerKind.Apache, RestartTests.Ending.Killed, false)]
    [InlineData(BrokerKind.Barnabas, RestartTests.Ending.Terminated, false)]
    [InlineData(BrokerKind.Barnabas, RestartTests.Ending.Killed, true)]
    public async Task One_writes_the_other_goes_on(BrokerKind writer, RestartTests.Ending ending, bool members)
    {
        ApacheKafka.Require();
        Storm.Require(when: !members);
        // With Apache Kafka as the target the suite only checks itself.
        if (BrokerTarget.Kind == BrokerKind.Apache)
        {
            writer = BrokerKind.Apache;
        }

        BrokerKind reader = BrokerTarget.Kind == BrokerKind.Apache || writer == BrokerKind.Barnabas ? BrokerKind.Apache : BrokerKind.Barnabas;
        using TemporaryDirectory directory = new();
        IReadOnlyDictionary<string, string> contents = new Dictionary<string, string>();
        List<string> values = [];
        string member = "";
        string[] offsets = [];
        await OnAsync(writer, async (broker, peer) =>
        {
            contents = await Contents.WriteAsync(broker);
            member = await SharedOffsets.WriteAsync(peer);
            if (members)
            {
                values = await SharedMembers.WriteAsync(broker);
            }

            offsets = await SharedMembers.OffsetsAsync(tools, broker);
        });

        await OnAsync(reader, async (broker, peer) =>
        {
            Assert.Equal(contents, await Contents.ReadAsync(broker));
            await Contents.AppendAsync(broker);
            string configured = (await tools.RunAsync("topics", $"--bootstrap-server {broker.Bootstrap} --describe --topic configured")).Succeeded().Out;
            Assert.Contains("retention.ms=7654321", configured);
            Assert.Contains("max.message.bytes=4321", configured);
            await SharedMembers.ShowsAsync(tools, broker, offsets);
            await SharedOffsets.GoOnAsync(peer, member);
            if (members)
            {
                await SharedMembers.GoOnAsync(broker, values);
            }

            offsets = await SharedMembers.OffsetsAsync(tools, broker);
        });

        // And home again: what the second wrote, the first must read.
        await OnAsync(writer, async (broker, peer) =>
        {
            Assert.EndsWith(" after 7 restart \n", (await Contents.ReadAsync(broker))["segments"]);
            await SharedMembers.ShowsAsync(tools, broker, offsets);
            await SharedOffsets.ShowsAsync(peer, member);
        });

        async Task OnAsync(BrokerKind kind, Func<BrokerProcess, Peer, Task> what)
        {
            await using BrokerProcess broker = new(kind, directory.Path, [.. BrokerProcess.ShortSessions, .. GroupBroker.Settings]);
            await broker.StartAsync();
            await using (Peer peer = new(broker.Port))
            {
                await what(broker, peer);
            }

            await RestartTests.EndAsync(broker, ending);
            if (kind == BrokerKind.Barnabas && ending == RestartTests.Ending.Killed)
            {
                await broker.ReplayJournalAsync();
            }
        }
    }

    [Fact]
    public async Task Dump_log_reads_every_file()
    {
        ApacheKafka.Require();
        await using var broker = await BrokerProcess.StartAsync(BrokerTarget.Kind);
        await Contents.WriteAsync(broker);
        await broker.StopAsync();

        string[] files =
        [
            .. Directory.GetFiles(broker.DataDirectory, "*", SearchOption.AllDirectories)
                .Where(file => Path.GetExtension(file) is ".log" or ".index" or ".timeindex" or ".snapshot" && !file.Contains("__cluster_metadata")),
        ];
        var dump = (await tools.RunAsync("dump-log", $"--deep-iteration --print-data-log --index-sanity-check --files {string.Join(',', files)}")).Succeeded();

        Assert.DoesNotContain("Found timestamp mismatch", dump.All);
        Assert.DoesNotContain("Index offset", dump.All);
        Assert.DoesNotContain("isvalid: false", dump.All);
        Assert.DoesNotContain("Exception", dump.All);
        Assert.Contains("payload: value 399", dump.Out);
        Assert.Equal(files.Length, dump.Out.Split("Dumping ").Length - 1);
        string[] metadata = [.. Directory.GetFiles(Path.Combine(broker.DataDirectory, "__cluster_metadata-0"), "*.log")];
        var decoded = (await tools.RunAsync("dump-log", $"--cluster-metadata-decoder --files {string.Join(',', metadata)}")).Succeeded();
        Assert.Contains("\"type\":\"TOPIC_RECORD\",\"version\":0,\"data\":{\"name\":\"segments\"", decoded.Out);
        Assert.DoesNotContain("Error", decoded.All);
    }
}
