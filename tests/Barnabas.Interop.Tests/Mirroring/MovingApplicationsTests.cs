using Barnabas.Interop.Tests.Clusters;
using Barnabas.Interop.Tests.Transactions;

namespace Barnabas.Interop.Tests.Mirroring;

/// <summary>
/// Applications that work exactly once are killed on Apache Kafka with input left to do. After <c>barnabas mirror finish</c> they go on
/// here, and their output has each result once.
/// </summary>
public sealed class MovingApplicationsTests(ITestOutputHelper output)
{
    private const int Portion = 3000;

    private static readonly string[] Copiers = ["apache", "librdkafka"];

    [Fact]
    public async Task Java_librdkafka_and_Streams_neither_skip_nor_repeat()
    {
        Storm.Require();
        using var states = new TemporaryDirectory();
        await using var source = new CrashingCluster(1, output, BrokerKind.Apache44);
        await using var copy = new CrashingCluster(1, output);
        using var mirror = new Mirror(copy.Bootstrap, $"bootstrap.servers={source.Bootstrap}");
        await using ClientProcess run = mirror.Run;
        await AddApplicationsAsync(source, Path.Combine(states.Path, "old"));
        await Task.WhenAll(source.StartAsync(["input", "lines", "counts", .. Copiers]), copy.StartAsync());
        run.KeepRunning();

        await using (CommittedReader java = Reader(source, "apache"), native = Reader(source, "librdkafka"), counts = Reader(source, "counts"))
        {
            await WriteAsync(source, 0);
            await source.UntilReadAsync(Portion / 2, java, native, counts);
            Task writing = WriteAsync(source, 1);
            await source.EndClientsAsync();
            await writing;
        }

        await WriteAsync(source, 2);
        await Poll.UntilAsync("the killed members have left", CrashingCluster.Patience, async () =>
            (await source.Admin.DescribeConsumerGroupsAsync(["word-count", .. Copiers])).EnsureSuccess().Values.All(static group => group.Members.IsEmpty));
        output.WriteLine((await mirror.CommandAsync("finish", "--execute")).Succeeded().All);
        output.WriteLine(run.Log);
        await source.Nodes[0].KillAsync();

        await AddApplicationsAsync(copy, Path.Combine(states.Path, "new"));
        await using CommittedReader ofJava = Reader(copy, "apache"), ofNative = Reader(copy, "librdkafka"), ofStreams = Reader(copy, "counts");
        await WriteAsync(copy, 3);
        await copy.UntilReadAsync(4 * Portion, ofJava, ofNative, ofStreams);
        await copy.EndClientsAsync();

        await CrashingCluster.AssertCopyAsync(ofJava, 4 * Portion);
        await CrashingCluster.AssertCopyAsync(ofNative, 4 * Portion);
        var counted = (await ofStreams.FinishAsync()).ToLookup(static record => record.Key, static record => int.Parse(record.Value));
        var words = Enumerable.Range(0, 4 * Portion).CountBy(Word);
        Assert.All(words, word => Assert.Equal(Enumerable.Range(1, word.Value), counted[word.Key]));
    }

    private static string Word(int line) => $"word{line % 101}";

    private static CommittedReader Reader(CrashingCluster cluster, string topic) => new(cluster.Bootstrap, topic, CrashingCluster.Partitions);

    private static Task WriteAsync(CrashingCluster cluster, int portion) =>
        Task.WhenAll(cluster.WriteAsync("input", portion * Portion, Portion), cluster.WriteAsync("lines", portion * Portion, Portion, Word));

    private static async Task AddApplicationsAsync(CrashingCluster cluster, string stateDirectory)
    {
        string program = Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Transactions", "WordCount.java");
        cluster.Add(await ApacheApplication.OfAsync("kafka-streams", program, cluster.Bootstrap, stateDirectory));
        foreach (string copier in Copiers)
        {
            cluster.Add(await ExactlyOnceTests.CopierAsync(copier, cluster.Bootstrap));
        }
    }
}
