using System.Text;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;

namespace Barnabas.Client.Integration.Tests.Tables;

/// <summary>Tables of compacted topics.</summary>
public abstract class TableSuite(TargetCluster target) : ClusterSuite(target)
{
    private const string Compact = "compact";

    [Fact]
    public async Task A_table_has_the_last_value_of_each_key_and_follows_the_topic()
    {
        string topic = await CreateCompactedAsync(3);
        await WriteAsync(topic, [.. Enumerable.Range(0, 2000).Select(static i => ($"key {i % 1000}", (string?)$"{i}")), ("key 7", null)]);
        await using var table = await LoadAsync<string, string>(topic);

        IEnumerable<int> kept = Enumerable.Range(0, 1000).Except([7]);
        Assert.Equal(kept.ToDictionary(static i => $"key {i}", static i => $"{i + 1000}"), table.ToDictionary());
        Assert.Equal(999, table.Count);
        Assert.Throws<KeyNotFoundException>(() => table["key 7"]);

        await table.WaitForAsync(await WriteAsync(topic, ("key 7", "back")), Token);
        Assert.Equal("back", table["key 7"]);
        await table.WaitForAsync(await WriteAsync(topic, ("key 8", null)), Token);
        Assert.False(table.ContainsKey("key 8"));
    }

    [Fact]
    public async Task A_table_waits_for_a_transaction_that_is_open_at_its_start_and_skips_aborted_records()
    {
        string topic = await CreateCompactedAsync();
        await using var producer = Producer<string, string>(new() { TransactionalId = NewName("table") });
        await producer.InitTransactionsAsync(Token);
        var open = producer.BeginTransaction();
        RecordMetadata aborted = await producer.SendAsync(new(topic, "a", "aborted"), Token);
        await WriteAsync(topic, ("b", "behind the transaction"));

        await using var table = Table<string, string>(topic);
        await EventuallyAsync(() => Check(() => Assert.Contains($"an open transaction holds it up at {topic}-0@0", table.Status.Problem)));
        Assert.Contains("is not ready", Assert.Throws<InvalidOperationException>(() => table.ContainsKey("b")).Message);
        await open.AbortAsync(Token);
        await table.WaitUntilReadyAsync(Token).WaitAsync(Bound, Token);
        Assert.Equal(["b"], table.Keys);
        await table.WaitForAsync(aborted, Token);

        var next = producer.BeginTransaction();
        RecordMetadata sent = await producer.SendAsync(new(topic, "a", "committed"), Token);
        await next.CommitAsync(Token);
        await table.WaitForAsync(sent, Token);
        Assert.Equal("committed", table["a"]);
    }

    [Fact]
    public async Task Keys_that_are_bytes_compare_by_content_and_look_ups_allocate_nothing()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("four", "old"), ("four", "1234"));
        await using var texts = await LoadAsync<string, string>(topic);
        await using var arrays = await LoadAsync<byte[], string>(topic);
        await using var memories = await LoadAsync<ReadOnlyMemory<byte>, string>(topic);
        await using var numbers = await LoadAsync<int, int>(topic);
        byte[] key = Encoding.UTF8.GetBytes("four");
        bool LookUp() => texts["four"] == "1234" && !texts.TryGetValue("five", out _) && arrays[key] == "1234" && memories.ContainsKey(key)
            && numbers.TryGetValue(0x666f7572, out int number) && number == 0x31323334 && arrays.Count == 1;
        Assert.True(LookUp());

        bool areFound = true;
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 100; i++)
        {
            areFound &= LookUp();
        }

        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.Equal((true, 0), (areFound, allocated));
    }

    [Fact]
    public async Task An_unreadable_value_replaces_the_older_one_and_throws_until_its_key_is_written_again()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "1"), ("b", "2"));
        await using var table = Table<string, int>(topic, consumer: new() { ValueDeserializer = Deserializers.Json<int>() });
        await using var changes = table.WatchAsync(Token).Where(static change => change.Key == "a").GetAsyncEnumerator(Token);
        Assert.Equal(1, (await NextAsync(changes)).Value);

        await table.WaitForAsync(await WriteAsync(topic, ("a", "one")), Token);

        Assert.Equal(2, Assert.Throws<RecordDeserializationException>(() => table.TryGetValue("a", out _)).Offset);
        Assert.Throws<RecordDeserializationException>(() => table.ToDictionary());
        Assert.True(await NextAsync(changes) is { HasValue: false, Error.Offset: 2 });
        Assert.Equal(2, table["b"]);
        Assert.Equal(1, table.Status.UnreadableRecords);
        Assert.NotNull(table.Status.Problem);

        await table.WaitForAsync(await WriteAsync(topic, ("a", "3")), Token);
        Assert.Equal((3, 0), (table["a"], table.Status.UnreadableRecords));
    }

    [Fact]
    public async Task Records_without_a_readable_key_are_left_out()
    {
        string topic = await CreateTopicAsync("table");
        await ProduceAsync(topic, 0, ["without a key"]);
        await WriteAsync(topic, ("1", "one"), ("two", "unreadable"), ("null", "unreadable"));
        await using var table = Table<int, string>(topic, consumer: new() { KeyDeserializer = Deserializers.Json<int>() });
        await table.WaitUntilReadyAsync(Token).WaitAsync(Bound, Token);
        Assert.Equal([1], table.Keys);
        Assert.Equal(2, table.Status.UnreadableRecords);

        await table.WaitForAsync(await WriteAsync(topic, ("two", null), ("null", null)), Token);
        Assert.Equal(0, table.Status.UnreadableRecords);
    }

    [Fact]
    public async Task A_watcher_that_stalls_or_throws_does_not_hold_up_the_table_and_gets_the_last_change_of_each_key()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "1"));
        await using var table = await LoadAsync<string, string>(topic);
        await using var stalled = table.WatchAsync(Token).GetAsyncEnumerator(Token);
        Assert.Equal("1", (await NextAsync(stalled)).Value);
        await Assert.ThrowsAsync<FormatException>(async () => await table.WatchAsync(Token).AnyAsync(static change => int.Parse(change.Key) > 0, Token));

        await table.WaitForAsync(await WriteAsync(topic, ("a", "2"), ("b", "1"), ("c", "1"), ("a", null), ("b", "2"), ("c", null)), Token);

        KafkaTableChange<string, string>[] changes = [await NextAsync(stalled), await NextAsync(stalled)];
        Assert.Equal([new() { Key = "a" }, new() { Key = "b", HasValue = true, Value = "2" }], changes.OrderBy(static change => change.Key));
        ValueTask<bool> next = stalled.MoveNextAsync();
        await table.DisposeAsync();
        Assert.False(await next);
        Assert.Throws<ObjectDisposedException>(() => table.Count);
    }

    [Fact]
    public async Task A_key_that_moves_to_a_new_partition_has_its_latest_value_in_running_and_new_tables()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("moved", "old"), ("deleted", "old"));
        await using var running = await LoadAsync<string, string>(topic);
        (await Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [topic] = new(2) }, cancellation: Token)).EnsureSuccess();
        await EventuallyAsync(async () => Assert.Equal(2, (await Admin.DescribeTopicsAsync([topic], cancellation: Token))[topic].Value.Partitions.Length));

        await using var producer = Producer<string, string?>();
        await producer.SendAsync(new(topic, 1, null, "moved", "new"), Token);
        await running.WaitForAsync(await producer.SendAsync(new(topic, 1, null, "deleted", null), Token), Token);

        await using var fresh = await LoadAsync<string, string>(topic);
        Assert.All([running, fresh], static table => Assert.Equal(KeyValuePair.Create("moved", "new"), Assert.Single(table)));
    }

    [Fact]
    public async Task A_tombstone_that_hides_a_value_and_a_value_that_has_returned_are_problems_until_they_are_repaired()
    {
        string topic = await CreateCompactedAsync(2);
        await using var running = await LoadAsync<string, string>(topic);
        await using var producer = Producer<string, string?>();
        long now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        Task SendAsync(int partition, int age, string key, string? value) => producer.SendAsync(new(topic, partition, now - age, key, value), Token);
        await Task.WhenAll(SendAsync(0, 20, "deleted", "old"), SendAsync(0, 20, "returned", "old"), SendAsync(1, 10, "returned", "9"));
        await running.WaitUntilCurrentAsync(Token);
        Assert.Null(running.Status.Problem);

        await SendAsync(1, 10, "deleted", null);
        await running.WaitUntilCurrentAsync(Token);
        Assert.Matches("has 1 key .*'deleted' has a value in partition 0 at offset 0 and a tombstone in partition 1", running.Status.Problem);
        await SendAsync(1, 30, "returned", "10");
        await running.WaitUntilCurrentAsync(Token);
        await using var fresh = await LoadAsync<string, string>(topic);
        Assert.All([running, fresh], static table => Assert.Contains("has 2 keys", table.Status.Problem));

        foreach (var (key, partitions) in fresh.GetConflicts())
        {
            await Task.WhenAll(partitions.Select(partition => SendAsync(partition, 5, key, null)));
        }

        await SendAsync(1, 0, "returned", "10");
        await Task.WhenAll(running.WaitUntilCurrentAsync(Token), fresh.WaitUntilCurrentAsync(Token));
        Assert.All([running, fresh], static table => Assert.Equal((null, "10"), (table.Status.Problem, Assert.Single(table).Value)));
    }

    [Fact]
    public async Task A_wait_for_the_present_covers_the_writes_of_others_and_the_transactions_that_are_open()
    {
        string topic = await CreateCompactedAsync(2);
        await using var table = await LoadAsync<string, string>(topic);
        await using var producer = Producer<string, string>(new() { TransactionalId = NewName("table") });
        await producer.InitTransactionsAsync(Token);
        var open = producer.BeginTransaction();
        await producer.SendAsync(new(topic, "a", "in the transaction"), Token);
        await WriteAsync(topic, ("a", "behind the transaction"));

        Task current = table.WaitUntilCurrentAsync(Token);
        await using var impatient = Table<string, string>(topic, consumer: new() { DefaultApiTimeoutMs = 300 });
        Assert.Contains("has not caught up", (await Assert.ThrowsAsync<KafkaTimeoutException>(() => impatient.WaitUntilCurrentAsync(Token))).Message);
        Assert.False(current.IsCompleted);
        await open.CommitAsync(Token);

        await current;
        Assert.Equal("behind the transaction", table["a"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_topic_that_is_no_longer_compacted_replaces_the_content_once_it_is_compacted_or_has_all_keys(bool isAccepted)
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "old"), ("b", "old"));
        await using var table = await LoadAsync<string, string>(topic, new() { RefillTime = TimeSpan.Zero });
        await RecreateAsync(topic, "delete");

        Task shown = table.WaitForAsync(await WriteAsync(topic, ("a", "new"), ("c", "new")), Token);
        await EventuallyAsync(() => Check(() => Assert.Matches("barnabas undo.*cleanup.policy=compact", table.Status.Problem ?? "")));
        Assert.Equal(["old", "old"], table.Values);

        if (isAccepted)
        {
            (await Admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
                {
                    [ConfigResource.Topic(topic)] = [ConfigAlteration.Set("cleanup.policy", Compact)],
                },
                cancellation: Token)).EnsureSuccess();
        }
        else
        {
            await WriteAsync(topic, ("b", "new"));
        }

        await shown;
        Assert.Equal(Enumerable.Repeat("new", isAccepted ? 2 : 3), table.Values);
    }

    [Fact]
    public async Task A_json_null_is_a_value()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "null"));
        await using var table = Table<string, int[]?>(topic, consumer: new() { ValueDeserializer = Deserializers.Json<int[]>() });
        await table.WaitUntilCurrentAsync(Token);

        Assert.Null(table["a"]);
        Assert.Null(table.Status.Problem);
    }

    [Theory]
    [InlineData(Compact, long.MaxValue, 3_600_000, false)]
    [InlineData(Compact, 3_600_000, -1, true)]
    [InlineData("compact,delete", long.MaxValue, 3_600_000, true)]
    [InlineData("delete", 3_600_000, -1, false)]
    [InlineData("delete", 3_600_000, 3_600_000, true)]
    public async Task A_hidden_value_is_a_problem_only_if_its_tombstone_can_be_removed(
        string policy, long tombstoneMs, long retentionMs, bool isProblem)
    {
        string topic = await CreateTopicAsync(
            "table", 2, ("cleanup.policy", policy), ("delete.retention.ms", $"{tombstoneMs}"), ("retention.ms", $"{retentionMs}"));
        await using var producer = Producer<string, string?>();
        await producer.SendAsync(new(topic, 0, null, "a", "hidden"), Token);
        await producer.SendAsync(new(topic, 1, null, "a", null), Token);
        await using var table = Table<string, string>(topic);
        await table.WaitUntilCurrentAsync(Token);

        Assert.Empty(table);
        Assert.Equal(isProblem, table.Status.Problem is not null);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_replaces_the_content_only_once_it_is_filled()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "old"), ("b", "old"), ("c", "old"));
        await using var table = await LoadAsync<string, string>(topic, new() { RefillTime = TimeSpan.MaxValue });
        await RecreateAsync(topic);

        Task shown = table.WaitForAsync(await WriteAsync(topic, ("a", "new")), Token);
        await EventuallyAsync(() => Check(() => Assert.Contains("fewer keys than the old one", table.Status.Problem)));
        Assert.Equal(["old", "old", "old"], table.Values);
        Assert.False(shown.IsCompleted);

        await WriteAsync(topic, ("b", "new"), ("d", "new"));
        await shown;
        Assert.Equal(["a: new", "b: new", "d: new"], table.Select(static pair => $"{pair.Key}: {pair.Value}").Order());
    }

    [Fact]
    public async Task A_topic_that_stays_smaller_replaces_the_content_after_the_refill_time_and_watchers_get_the_difference()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, ("a", "old"));
        await using var table = await LoadAsync<string, string>(topic, new() { RefillTime = TimeSpan.FromMilliseconds(1) });
        await using var changes = table.WatchAsync(Token).GetAsyncEnumerator(Token);
        Assert.True((await NextAsync(changes)).HasValue);

        await RecreateAsync(topic);

        Assert.Equal(new() { Key = "a" }, await NextAsync(changes));
        Assert.Empty(table);
    }

    [Fact]
    public async Task Deleted_records_leave_a_running_table()
    {
        string topic = await CreateTopicAsync("table", 1, ("cleanup.policy", "compact,delete"));
        await WriteAsync(topic, ("a", "1"), ("b", "1"), ("a", "2"));
        await using var table = await LoadAsync<string, string>(topic);

        (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 2 }, cancellation: Token)).EnsureSuccess();

        await EventuallyAsync(() => Check(() => Assert.Equal(KeyValuePair.Create("a", "2"), Assert.Single(table))));
    }

    [Fact]
    public async Task A_table_fails_above_its_limit_but_deleted_keys_do_not_count()
    {
        string topic = await CreateCompactedAsync();
        await WriteAsync(topic, [.. Enumerable.Range(0, 100).SelectMany(static i => new (string, string?)[] { ($"{i}", "gone"), ($"{i}", null) })]);
        await using var table = await LoadAsync<string, string>(topic, new() { MaxBytes = 1000 });

        RecordMetadata sent = await WriteAsync(topic, ("large", new string('x', 1000)));

        KafkaException failure = await Assert.ThrowsAsync<KafkaException>(() => table.WaitForAsync(sent, Token));
        Assert.Contains("more than the table's limit of 1000 bytes. Raise KafkaTableOptions.MaxBytes", failure.Message);
        Assert.Contains("deleting keys helps only once compaction", failure.Message);
        Assert.Equal(failure.Message, Assert.Throws<KafkaException>(() => table.ContainsKey("0")).Message);
        Assert.True(table.Status is { IsReady: false, Error: not null });
    }

    private static Task Check(Action assert)
    {
        assert();
        return Task.CompletedTask;
    }

    private static async Task<T> NextAsync<T>(IAsyncEnumerator<T> changes)
    {
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Bound, Token));
        return changes.Current;
    }

    private Task<string> CreateCompactedAsync(int partitions = 1) => CreateTopicAsync("table", partitions, ("cleanup.policy", Compact));

    private async Task RecreateAsync(string topic, string policy = Compact)
    {
        async Task<Guid> IdAsync() => (await Admin.DescribeTopicsAsync([topic], cancellation: Token))[topic].Value.Id;
        Guid old = await IdAsync();
        (await Admin.DeleteTopicsAsync([topic], cancellation: Token)).EnsureSuccess();
        var again = new NewTopic(topic, 1, 1);
        again = again with { Configs = again.Configs.Add("cleanup.policy", policy) };
        await EventuallyAsync(async () => (await Admin.CreateTopicsAsync([again], cancellation: Token)).EnsureSuccess());
        await EventuallyAsync(async () => Assert.NotEqual(old, await IdAsync()));
    }

    private async Task<KafkaTable<TKey, TValue>> LoadAsync<TKey, TValue>(string topic, KafkaTableOptions? options = null)
        where TKey : notnull
    {
        KafkaTable<TKey, TValue> table = Table<TKey, TValue>(topic, options);
        await table.WaitUntilReadyAsync(Token).WaitAsync(Bound, Token);
        return table;
    }

    /// <summary>Returns where the last record was written.</summary>
    private async Task<RecordMetadata> WriteAsync(string topic, params (string Key, string? Value)[] records)
    {
        await using KafkaProducer<string, string?> producer = Producer<string, string?>();
        return (await Task.WhenAll(records.Select(record => producer.SendAsync(new(topic, record.Key, record.Value), Token))))[^1];
    }
}
