using System.Text.Json.Nodes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Redriving;

[Slow]
public sealed class RedriveToolTests(SecureCluster secure) : IClassFixture<SecureCluster>, IAsyncLifetime
{
    private readonly string _name = $"orders.{Guid.NewGuid():N}";

    private KafkaCluster Kafka => secure.Kafka;

    private string DeadLetters => $"{_name}.dead-letter";

    private string Target => $"{_name}.redrive";

    public async ValueTask InitializeAsync()
    {
        await Kafka.CreateTopicAsync(DeadLetters, 2);
        await Kafka.CreateTopicAsync(Target);
    }

    public ValueTask DisposeAsync() => default;

    [Fact]
    public async Task Each_record_is_put_back_once_and_unchanged()
    {
        await AddAsync(Letter("a") with { Timestamp = DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeMilliseconds() }, Letter(null) with { Partition = 1 });

        Assert.Equal(
            [$"2 records for {Target}: System.IO.IOException", $"--execute would put 2 records into {Target}."], (await RunAsync("--dry-run")).Succeeded().Lines);
        Assert.Equal(2, (int)JsonNode.Parse((await RunAsync("--dry-run --output json")).Out)![0]!["records"]!);
        Assert.Empty(await CopiesAsync());
        Assert.Contains($"Put 2 records into {Target}.", (await RunAsync("--execute")).Succeeded().Lines);
        Assert.StartsWith("No records", (await RunAsync("--execute")).Succeeded().Out);
        await AddAsync(Letter(""));
        (await RunAsync("--execute")).Succeeded();

        var copies = await CopiesAsync();
        Assert.Equal(["a", null, ""], copies.Select(static copy => copy.Value));
        Assert.Equal("key", copies[0].Key);
        Assert.Equal(Letter("a").Headers!.Select(static header => (header.Key, header.Text)), copies[0].Headers.Select(static header => (header.Key, header.Text)));
        Assert.True(copies[0].Time > DateTimeOffset.UtcNow.AddHours(-12));
    }

    [Fact]
    public async Task Deleting_the_group_of_a_redrive_warns_of_duplicates()
    {
        await AddAsync(Letter("a"));
        (await RunAsync("--execute")).Succeeded();

        ToolResult deletion = await OurTool.RunAsync("groups", $"delete {DeadLetters}.barnabas-redrive {secure.As(TestUser.Admin)}");

        Assert.Contains($"every dead letter of {DeadLetters} waits again", deletion.Failed().Error);
        Assert.StartsWith("No records", (await RunAsync("--execute")).Succeeded().Out);
    }

    [Fact]
    public async Task Redrive_that_dies_halfway_is_continued_without_loss_or_duplicates()
    {
        string[] values = [.. Enumerable.Range(0, 1200).Select(static number => $"{number}")];
        await AddAsync([.. values.Select(Letter)]);

        // The first transaction commits. The second is written and stays open, as if the tool had been killed.
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.After(TimeSpan.Zero));
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.Answer(new EndTxnResponse { ErrorCode = ErrorCode.ProducerFenced }));
        Assert.Contains($"offset 500 of {DeadLetters}-0, after 500 records", (await RunAsync("--execute")).Failed().Error);

        Assert.Contains($"Put 700 records into {Target}.", (await RunAsync("--execute")).Succeeded().Lines);
        Assert.Equal(values, (await CopiesAsync()).Select(static copy => copy.Value));
    }

    [Fact]
    public async Task Chosen_records_are_put_back_once_also_after_an_interruption()
    {
        string[] values = [.. Enumerable.Range(0, 1200).Select(static number => $"{(number % 2 == 0 ? "even" : "odd")}{number}")];
        await AddAsync([.. values.Select(Letter)]);
        Assert.Contains("such as 0:17", (await RunAsync("--execute --records 7")).Failed().Error);
        Assert.Contains($"Put 2 records into {Target}.", (await RunAsync("--execute --records 0:7,0:10")).Succeeded().Lines);
        Assert.Contains("Left out 1 of --records", (await RunAsync("--execute --records 0:7")).Succeeded().Error);

        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.After(TimeSpan.Zero));
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.Answer(new EndTxnResponse { ErrorCode = ErrorCode.ProducerFenced }));
        Assert.Contains("after 500 records", (await RunAsync("--execute --filter value:odd")).Failed().Error);
        Assert.Contains($"Put 99 records into {Target}.", (await RunAsync("--execute --filter value:odd")).Succeeded().Lines);
        Assert.Contains($"Put 599 records into {Target}.", (await RunAsync("--execute")).Succeeded().Lines);
        (await RunAsync("--execute --records 0:7 --again")).Succeeded();

        Assert.Equal(values.Append("odd7").Order(), (await CopiesAsync()).Select(static copy => copy.Value).Order());
    }

    [Fact]
    public async Task A_repeat_that_dies_halfway_is_continued_unless_it_starts_over()
    {
        string[] values = [.. Enumerable.Range(0, 600).Select(static number => $"{number}")];
        await AddAsync([.. values.Select(Letter)]);
        (await RunAsync("--execute")).Succeeded();
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.After(TimeSpan.Zero));
        Kafka.Replies.Next(ApiKey.EndTxn, FakeReply.Answer(new EndTxnResponse { ErrorCode = ErrorCode.ProducerFenced }));
        Assert.Contains("after 500 records", (await RunAsync("--execute --again")).Failed().Error);

        Assert.Contains("would put 600 records", (await RunAsync("--dry-run --again --start-over")).Succeeded().Out);
        Assert.Contains("continues there", (await RunAsync("--execute --again")).Succeeded().Error);

        Assert.Equal([.. values, .. values], (await CopiesAsync()).Select(static copy => copy.Value));
        Assert.Contains("would put 600 records", (await RunAsync("--dry-run --again")).Succeeded().Out);
    }

    [Fact]
    public async Task Records_that_an_earlier_release_has_put_back_in_between_are_left_out()
    {
        await AddAsync(Letter("a"), Letter("b"), Letter("c"), Letter("d"), Letter("e"));
        (await RunAsync("--execute --records 0:0 0:3")).Succeeded();
        Dictionary<Client.TopicPartition, OffsetAndMetadata> offsets = new() { [new(DeadLetters, 0)] = new(2) };
        (await Kafka.Admin.AlterConsumerGroupOffsetsAsync($"barnabas-redrive.{DeadLetters}", offsets)).EnsureSuccess();

        (await RunAsync("--execute")).Succeeded();

        Assert.Equal(["a", "d", "c", "e"], (await CopiesAsync()).Select(static copy => copy.Value));
    }

    [Fact]
    public async Task A_brokers_dead_letter_without_a_copy_is_never_sent()
    {
        await AddAsync(new ProducerRecord<string, string?>(DeadLetters, 0, null, null!, null, new() { { "__dlq.errors.offset", "4" } }));
        Assert.Contains("1 dead letter without a copy", (await RunAsync($"--execute --to {Target}")).Failed().Error);

        await AddAsync(Letter("whole"));
        Assert.Contains("1 dead letter without a copy", (await RunAsync("--execute")).Succeeded().Error);
        Assert.Equal("whole", Assert.Single(await CopiesAsync()).Value);
    }

    [Fact]
    public async Task Redrive_stops_at_the_end_that_it_saw_and_skips_what_another_one_has_put_back_since()
    {
        await AddAsync(Letter("first"));
        var (held, release) = HoldNextInit();
        Task<ToolResult> slow = RunAsync("--execute");
        await held;
        (await RunAsync("--execute")).Succeeded();
        await AddAsync(Letter("late"));

        release.SetResult();

        Assert.Contains($"Put 0 records into {Target}.", (await slow).Succeeded().Lines);
        Assert.Equal("first", Assert.Single(await CopiesAsync()).Value);
    }

    [Fact]
    public async Task Aborted_records_and_markers_are_passed_over()
    {
        await using var producer = Kafka.CreateProducer<string, string?>(new() { TransactionalId = _name });
        await producer.InitTransactionsAsync();
        foreach (string value in new[] { "aborted", "committed", "aborted" })
        {
            await using var transaction = producer.BeginTransaction();
            await producer.SendAsync(Letter(value));
            await (value == "committed" ? transaction.CommitAsync() : transaction.AbortAsync());
        }

        (await RunAsync("--execute")).Succeeded();

        Assert.StartsWith("No records", (await RunAsync("--execute")).Succeeded().Out);
        Assert.Equal("committed", Assert.Single(await CopiesAsync()).Value);
    }

    [Theory]
    [InlineData("orders", "orders")]
    [InlineData("\u001b[2Jorders", "?[2Jorders")]
    [InlineData(null, "(none)")]
    public async Task Header_never_chooses_the_topic(string? named, string shown)
    {
        var forged = Letter("forged");
        forged.Headers!.Set("barnabas-redrive-topic", named);
        await AddAsync(Letter("real"), forged);

        var refused = (await RunAsync("--execute")).Failed();

        Assert.Contains($"1 record for {shown}:", refused.Out);
        Assert.Contains("--to", refused.Error);
        Assert.Empty(await CopiesAsync());
        (await RunAsync($"--execute --to {Target}")).Succeeded();
        Assert.Equal(["real", "forged"], (await CopiesAsync()).Select(static copy => copy.Value));
    }

    [Fact]
    public async Task Records_whose_redrive_may_have_been_forgotten_need_a_flag()
    {
        await AddAsync(Letter("old") with { Time = DateTimeOffset.UtcNow.AddDays(-8) });

        Assert.Contains("--include-old", (await RunAsync("--execute")).Failed().Error);
        (await RunAsync("--execute --include-old")).Succeeded();

        Assert.Single(await CopiesAsync());
    }

    [Fact]
    public async Task Unusable_targets_are_refused()
    {
        await AddAsync(Letter("a"));

        Assert.StartsWith("absent: ", (await RunAsync("--dry-run --to absent")).Failed().Error);
        Assert.Contains("dead-letter topic itself", (await RunAsync($"--execute --to {DeadLetters}")).Failed().Error);
        Assert.Contains("internal topic", (await RunAsync("--execute --to __consumer_offsets")).Failed().Error);
        Assert.Contains("--dry-run, --execute", (await RunAsync("")).Failed().Error);
    }

    [Fact]
    public async Task Each_missing_permission_is_named_and_nothing_is_written()
    {
        await AddAsync(Letter("a"));
        string id = $"{DeadLetters}.barnabas-redrive";
        (AclResourceType Type, string Name, AclOperation Operation)[] grants =
        [
            (AclResourceType.Topic, DeadLetters, AclOperation.Describe),
            (AclResourceType.Group, id, AclOperation.Describe),
            (AclResourceType.Topic, DeadLetters, AclOperation.Read),
            (AclResourceType.Topic, Target, AclOperation.Describe),
            (AclResourceType.Topic, Target, AclOperation.Write),
            (AclResourceType.TransactionalId, id, AclOperation.Write),
            (AclResourceType.Group, id, AclOperation.Read),
        ];
        foreach (var (type, name, operation) in grants)
        {
            Assert.Contains(name, (await RunAsync("--execute", SecureCluster.Guest)).Failed().Error);
            (await Kafka.Admin.CreateAclsAsync([new(type, name, $"User:{SecureCluster.Guest}", operation)])).EnsureSuccess();
        }

        (await RunAsync("--execute", SecureCluster.Guest)).Succeeded();
        Assert.Equal(0, Assert.Single(await CopiesAsync()).Offset);
    }

    private (Task Held, TaskCompletionSource Release) HoldNextInit()
    {
        TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously), release = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.Next(ApiKey.InitProducerId, _ =>
        {
            held.SetResult();
            return FakeReply.When(release.Task);
        });
        return (held.Task.WaitAsync(TimeSpan.FromSeconds(60)), release);
    }

    private ProducerRecord<string, string?> Letter(string? value) => new(DeadLetters, 0, null, "key", value, new()
    {
        { "source", "web" }, { "barnabas-exception-type", "System.IO.IOException" }, { "barnabas-redrive-topic", Target },
    });

    private Task<ToolResult> RunAsync(string flags, string user = TestUser.Admin) => OurTool.RunAsync("redrive", $"{secure.As(user)} --topic {DeadLetters} {flags}");

    private async Task AddAsync(params ProducerRecord<string, string?>[] letters)
    {
        await using var producer = Kafka.CreateProducer<string, string?>();
        await Task.WhenAll(letters.Select(letter => producer.SendAsync(letter)));
    }

    private async Task<List<ConsumerRecord<string, string?>>> CopiesAsync()
    {
        Client.TopicPartition partition = new(Target, 0);
        await using var consumer = Kafka.CreateConsumer<string, string?>(new ConsumerOptions { AutoOffsetReset = AutoOffsetReset.Earliest });
        long end = (await consumer.EndOffsetsAsync([partition]))[partition];
        await using var reader = Kafka.CreateConsumer<string, string?>(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest });
        reader.Assign([partition]);
        List<ConsumerRecord<string, string?>> copies = [];
        await Kafka.UntilAsync(
            async stop =>
            {
                copies.AddRange(await reader.PollAsync(TimeSpan.FromMilliseconds(10), stop));
                return await reader.PositionAsync(partition, stop) >= end;
            },
            "all copies are read");
        return copies;
    }
}
