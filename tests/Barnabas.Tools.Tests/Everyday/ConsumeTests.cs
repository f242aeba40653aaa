namespace Barnabas.Tools.Tests.Everyday;

[Slow]
public sealed class ConsumeTests : Workstation
{
    protected override Dictionary<string, string> BrokerSettings => new() { ["log.cleaner.backoff.ms"] = "100" };

    [Theory]
    [InlineData("--last 3", "3 2 1")]
    [InlineData("--last 0", "")]
    [InlineData("--last 2 --key k0", "20 10")]
    [InlineData("--last 2 --partition 0", "4 2")]
    [InlineData("--last 9 --since 4.5h --until 1.5h", "4 3 2")]
    [InlineData("--since 1.5h --until now", "1")]
    [InlineData("--since now --until end", "")]
    public async Task A_range_spans_the_partitions(string flags, string expected)
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        for (int age = 30; age > 0; age--)
        {
            long time = TimeProvider.System.GetUtcNow().AddHours(-age).ToUnixTimeMilliseconds();
            await producer.SendAsync(new("orders", age % 2, time, $"k{age % 10}", $"{age}"));
        }

        var result = (await RunAsync($"consume orders {flags}", [])).Succeeded();

        Assert.Equal(expected, string.Join(' ', result.Lines));
        Assert.DoesNotContain("later record", result.Error);
    }

    [Theory]
    [InlineData("--last 1", "committed")]
    [InlineData("--until end", "committed")]
    [InlineData("--until end --uncommitted", "committed aborted open")]
    public async Task It_ends_after_markers_and_behind_an_open_transaction(string flags, string expected)
    {
        await using var producer = Kafka.CreateProducer<string, string>(new() { TransactionalId = "writer" });
        await producer.InitTransactionsAsync();
        await BeginAsync("committed");
        await producer.CommitTransactionAsync();
        await BeginAsync("aborted");
        await producer.AbortTransactionAsync();
        await BeginAsync("open");

        var result = (await RunAsync($"consume orders {flags}", [])).Succeeded();

        Assert.Equal(expected, string.Join(' ', result.Lines));
        Assert.Equal(result.Lines.Length == 1, result.Error.Contains("An open transaction holds orders-0 back from offset 4"));

        async Task BeginAsync(string value)
        {
            producer.BeginTransaction();
            await producer.SendAsync(new("orders", 0, null, "key", value));
        }
    }

    [Fact]
    public async Task Consecutive_slices_have_each_record_once()
    {
        long noon = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();
        await using var producer = Kafka.CreateProducer<string, string>();
        foreach (int ms in (int[])[-1, 0, 999, 1000, 1999, 2000])
        {
            await producer.SendAsync(new("orders", 0, noon + ms, "key", $"{ms}"));
        }

        Assert.Equal(["0", "999"], await LinesAsync($"consume orders --since {noon} --until {noon + 1000}"));
        Assert.Equal(["1000", "1999"], await LinesAsync($"consume orders --since {noon + 1000} --until {noon + 2000}"));
        Assert.Equal(["-1", "0", "999"], await LinesAsync($"consume orders --group billing --until {noon + 1000}"));
        Assert.Equal(["1000", "1999"], await LinesAsync($"consume orders --group billing --until {noon + 2000}"));
    }

    [Fact]
    public async Task Timestamps_may_be_out_of_order()
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        foreach (int minutes in (int[])[-2, -120, 30, -1])
        {
            long time = TimeProvider.System.GetUtcNow().AddMinutes(minutes).ToUnixTimeMilliseconds();
            await producer.SendAsync(new("orders", 0, time, "key", $"{minutes}"));
        }

        Assert.Equal(["-2", "30", "-1"], await LinesAsync("consume orders --since 1h --until now"));
        Assert.Equal(["-2", "-1"], await LinesAsync("consume orders --since 1h --until 30s"));
        Assert.Equal(["-1"], await LinesAsync("consume orders --last 1 --until 30s"));
        Assert.Equal(["-120"], await LinesAsync("consume orders --latest --until 1h"));
        Assert.Contains("stay unread", await NotesAsync("consume orders --group billing --until 30s"));
        Assert.Equal(["30", "-1"], await LinesAsync("consume orders --group billing --until end"));
    }

    [Theory]
    [InlineData("topics empty orders --yes", "to 39 of orders-0 were deleted")]
    [InlineData("topics delete orders --yes; topics create orders -p 3", "created again")]
    public async Task An_export_fails_if_its_records_are_deleted_meanwhile(string commands, string cause)
    {
        // Small fetches keep the consumer from reading everything ahead.
        await File.WriteAllTextAsync(Path.Combine(Home, "small"), "fetch.max.bytes=1000\nmax.partition.fetch.bytes=1000\nmax.poll.records=1");
        await LinesAsync("produce orders -p 0", string.Join('\n', Enumerable.Repeat(new string('x', 200_000), 40)));
        using var pipe = new HeldPipe();
        var export = RunAsync("consume orders --until end --command-config ~/small", [], pipe);
        await pipe.Reached.Task.WaitAsync(TimeSpan.FromMinutes(1));

        foreach (string command in commands.Split("; "))
        {
            await LinesAsync(command);
        }

        pipe.Opened.Set();
        Assert.Contains(cause, (await export).Failed().Error);
    }

    [Fact]
    public async Task An_export_reads_on_if_compaction_replaces_its_records_meanwhile()
    {
        await File.WriteAllTextAsync(Path.Combine(Home, "small"), "fetch.max.bytes=1000\nmax.partition.fetch.bytes=1000\nmax.poll.records=1");
        await Kafka.CreateTopicAsync("prices", 1, ("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0"));
        await using var producer = Kafka.CreateProducer<string, string>();
        string[] keys = [.. Enumerable.Range(0, 40).Select(static number => $"k{number}")];
        await WriteAsync(keys, new string('x', 200_000));
        using var pipe = new HeldPipe();
        var export = RunAsync("consume prices --until end --command-config ~/small", [], pipe);
        await pipe.Reached.Task.WaitAsync(TimeSpan.FromMinutes(1));

        await WriteAsync(keys[20..], "new");
        await Kafka.UntilAsync(IsCompactedAsync, "compaction has removed the first records of these keys");
        pipe.Opened.Set();

        Assert.Superset(keys.ToHashSet(), (await export).Succeeded().Lines.Select(static line => line.Split(' ')[0]).ToHashSet());

        async Task WriteAsync(string[] some, string value)
        {
            foreach (string key in some)
            {
                await producer.SendAsync(new("prices", key, $"{key} {value}"));
            }
        }

        async Task<bool> IsCompactedAsync(CancellationToken cancellation)
        {
            // Only a write closes the active segment.
            await WriteAsync(["filler"], "");
            return await LinesAsync("consume prices --offset 20 --count 1") is ["k20 new"];
        }
    }

    [Fact]
    public async Task Only_a_group_commits_and_goes_on_where_it_ended()
    {
        await LinesAsync("produce orders", "a");
        Assert.Equal(["a"], await LinesAsync("consume orders --until end"));
        Assert.Equal(["[]"], await LinesAsync("groups list --output json"));

        Assert.Equal(["a"], await LinesAsync("consume orders --until end --group billing"));
        await LinesAsync("produce orders", "b");
        Assert.Contains("makes billing skip 1 record: add --yes", await ErrorAsync("groups seek billing --to end"));
        Assert.Equal(["b"], await LinesAsync("consume orders --until end --group billing"));
    }

    private sealed class HeldPipe : MemoryStream
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ManualResetEventSlim Opened { get; } = new();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Reached.TrySetResult();
            if (!Opened.Wait(TimeSpan.FromMinutes(1)))
            {
                throw new TimeoutException("The pipe was never opened.");
            }

            Write(buffer.ToArray(), 0, buffer.Length);
        }
    }
}
