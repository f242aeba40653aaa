using Barnabas.Samples.Tests;
using Barnabas.Samples.Tests.Compilation;

namespace Barnabas.Samples.EndToEnd.Tests;

/// <summary>The consumers that run until they get a signal.</summary>
public sealed class SignalledSampleTests(SampleCluster cluster) : IClassFixture<SampleCluster>
{
    [Theory]
    [InlineData("SimpleConsumer", new[] { "@0:  = a", "@1:  = b", "@2:  = c" })]
    [InlineData("CommitSync", new[] { "@0: a", "@1: b", "@2: c", "Committed behind 3 records." })]
    [InlineData("CommitEachRecord", new[] { "@0: a", "Committed *@1", "@1: b", "Committed *@2", "@2: c", "Committed *@3" })]
    [InlineData("CommitInBackground", new[] { "@0: a", "@1: b", "@2: c", "Committed *@3" })]
    public async Task A_consumer_prints_what_is_there_and_has_committed_it_when_it_ends(string sample, string[] expected)
    {
        string topic = "read-by-" + sample;
        string group = "group-of-" + sample;
        await cluster.Kafka.CreateTopicAsync(topic);
        await cluster.SendAsync(topic, 1, "a", "b", "c");
        await using var process = new SampleProcess(sample, cluster.Servers, topic, group);

        string[] lines = await process.NextAsync(expected.Length);
        await process.EndAsync(Signal.SendInterrupt);

        Assert.Equal(expected.Select(line => line.StartsWith('@') ? $"{topic}-0{line}" : line.Replace("*", topic + "-0", StringComparison.Ordinal)), lines);
        Assert.Equal(3, await cluster.CommittedAsync(group, topic));
        Assert.Equal(0, await cluster.MembersAsync(group));
    }

    [Fact]
    public async Task RebalanceListener_commits_before_its_partitions_go_to_another()
    {
        await cluster.Kafka.CreateTopicAsync("shared", 2);
        await cluster.SendAsync("shared", 2, "a", "b", "c", "d");
        await using var process = new SampleProcess("RebalanceListener", cluster.Servers, "shared", "sharers");
        Assert.Equal("Assigned: shared-0, shared-1", (await process.NextAsync())[0]);
        Assert.Equal(["shared-0@0: a", "shared-0@1: c", "shared-1@0: b", "shared-1@1: d"], (await process.NextAsync(4)).Order(StringComparer.Ordinal));

        await using var other = cluster.Kafka.CreateConsumer<string?, string>("sharers");
        other.Subscribe(["shared"]);
        List<string> readTwice = [];
        Task<string[]> revoked = process.NextAsync();
        using var bound = new CancellationTokenSource(SampleCluster.Bound);
        while (other.Assignment.Count == 0 || !revoked.IsCompleted)
        {
            readTwice.AddRange((await other.PollAsync(TimeSpan.FromMilliseconds(50), bound.Token)).Select(static record => record.Value));
        }

        readTwice.AddRange((await other.PollAsync(TimeSpan.FromMilliseconds(200), bound.Token)).Select(static record => record.Value));

        Assert.StartsWith("Revoked: ", (await revoked)[0]);
        Assert.Empty(readTwice);
        await process.EndAsync(Signal.SendInterrupt);
    }

    [Fact]
    public async Task PrintAssignment_prints_what_the_group_gives()
    {
        await cluster.Kafka.CreateTopicAsync("assigned", 3);
        await using var process = new SampleProcess("PrintAssignment", cluster.Servers, "assigned", "assignees");

        Assert.Equal("assigned-0, assigned-1, assigned-2", (await process.NextAsync())[0]);
        Assert.Empty(await process.EndAsync(Signal.SendInterrupt));
    }

    [Fact]
    public async Task A_host_that_waits_for_a_table_ends_normally_at_a_signal_and_starts_no_service()
    {
        const string Program = """
            using Microsoft.Extensions.DependencyInjection;
            using Microsoft.Extensions.Hosting;

            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddHostedService<Service>();
            builder.Services.AddKafkaTable<string, string>("missing", options => options with { BootstrapServers = args[0] });
            await builder.Build().RunAsync();

            sealed class Service : IHostedLifecycleService
            {
                public Task StartingAsync(CancellationToken cancellation) => Console.Out.WriteLineAsync("starting");
                public Task StartAsync(CancellationToken cancellation) => Console.Out.WriteLineAsync("started");
                public Task StartedAsync(CancellationToken cancellation) => Task.CompletedTask;
                public Task StoppingAsync(CancellationToken cancellation) => Task.CompletedTask;
                public Task StopAsync(CancellationToken cancellation) => Task.CompletedTask;
                public Task StoppedAsync(CancellationToken cancellation) => Task.CompletedTask;
            }
            """;
        await using var process = new SampleProcess("Waiting", ProgramCompiler.Compile("Waiting", ("Waiting.cs", Program)), cluster.Servers);
        Assert.Equal(["starting"], await process.NextAsync());

        Assert.Empty(await process.EndAsync(Signal.SendTerminate));
    }

    [Fact]
    public async Task ShutdownOnSigterm_commits_and_leaves_the_group_at_a_signal()
    {
        await cluster.Kafka.CreateTopicAsync("ended");
        await cluster.SendAsync("ended", 1, "a", "b");
        await using var process = new SampleProcess("ShutdownOnSigterm", cluster.Servers, "ended", "ending");
        Assert.Equal(["ended-0@0: a", "ended-0@1: b"], await process.NextAsync(2));
        Assert.Equal(1, await cluster.MembersAsync("ending"));

        string[] last = await process.EndAsync(Signal.SendTerminate);

        Assert.Equal(["Asked to stop.", "The group is left."], last);
        Assert.Equal(2, await cluster.CommittedAsync("ending", "ended"));
        Assert.Equal(0, await cluster.MembersAsync("ending"));
    }
}
