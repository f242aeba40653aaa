using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class GroupVerbTests : Workstation
{
    private const long MinuteMs = TimeSpan.MillisecondsPerMinute;

    private readonly long _now = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_stopped_group_shows_the_age_of_its_lag_and_the_record_at_which_it_has_stopped()
    {
        await FillAsync(0, 300, 190, 10);
        await LinesAsync("consume orders -g billing -n 1");

        Assert.Matches(@"^billing +\w+ +Empty +2 +orders +3h$", (await LinesAsync("groups list"))[1]);
        var described = (await RunAsync("groups describe billing", [])).Succeeded();
        Assert.Matches(@"orders +0 +1 +3 +2 +- +- +stopped +3h\n", described.Out);
        Assert.Equal(["190"], await LinesAsync(described.Error.Split("barnabas ")[1].Split('\'')[0]));
        Assert.Matches("orders-0: stopped at offset 1.*oldest unread record is 3h old.*consume orders -p 0 --offset 1", (await LinesAsync("why group billing"))[0]);
        Assert.Contains("\"stuck\"", string.Concat(await LinesAsync("groups describe billing --output json")));

        // Such a broker keeps no events, like Apache Kafka.
        Kafka.Replies.On(ApiKey.DescribeCluster, FakeReply.Answer(new DescribeClusterResponse()));
        Assert.Contains("stopped at offset 1", Assert.Single(await LinesAsync("why group billing")));
    }

    [Theory]
    [Slow]
    [InlineData("plain")]
    [InlineData("json")]
    public async Task Of_two_partitions_of_a_group_without_members_only_the_one_that_stands_still_is_marked(string form)
    {
        await FillAsync(0, 60, 60, 60);
        await FillAsync(1, 60, 60, 60);
        await CommitAsync("billing", 0, 1);
        await CommitAsync("billing", 1, 1);
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.Next(ApiKey.Fetch, FakeReply.Change<FetchResponse>(_ => reading.TrySetResult()));

        var describing = LinesAsync($"groups describe billing --output {form}");
        await reading.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await CommitAsync("billing", 1, 2);

        string[] lines = await describing;
        if (form == "plain")
        {
            Assert.Matches(@"orders +0 +1 +3 +2 +- +- +stopped", Assert.Single(lines, static line => line.Contains("stopped")));
            return;
        }

        JsonArray rows = JsonNode.Parse(string.Concat(lines))![0]!["partitions"]!.AsArray();
        Assert.Equal(["stuck", null], rows.Select(static row => (string?)row!["note"]));
        Assert.All(rows, static row => Assert.InRange((long)row!["ageMs"]!, 60 * MinuteMs, 70 * MinuteMs));
    }

    [Fact]
    public async Task Many_groups_in_one_partition_get_their_age_or_a_lower_bound()
    {
        const int Groups = 40;
        await using var producer = Kafka.CreateProducer<string, string>();
        for (int offset = 0; offset < Groups; offset++)
        {
            await producer.SendAsync(new("orders", 0, _now - ((100 - offset) * MinuteMs), "key", new string('x', 40_000)));
            await CommitAsync($"group-{offset:00}", 0, offset);
        }

        string[] ages = [.. (await LinesAsync("groups list")).Skip(1).Select(static line => line.Split(' ')[^1])];

        Assert.Contains(ages, static age => age[0] == '>');
        Assert.DoesNotContain('>', ages[0] + ages[^1]);
        Assert.All(ages, (age, offset) => Assert.InRange(int.Parse(age.TrimStart('>')[..^"min".Length]), 100 - offset - (age[0] == '>' ? 10 : 0), 102 - offset));
    }

    [Fact]
    public async Task A_marker_has_no_age_and_neither_has_a_record_that_may_not_be_read()
    {
        await using var producer = Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "writer", CompressionType = CompressionCodec.Gzip });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await Task.WhenAll(((int[])[600, 300]).Select(age => producer.SendAsync(new("orders", 0, _now - (age * MinuteMs), "key", "value"))));
        await producer.CommitTransactionAsync();
        await CommitAsync("behind", 0, 1);
        await CommitAsync("done", 0, 2);

        Assert.Equal(["AGE", "5h", "-"], (await LinesAsync("groups list")).Select(static line => line.Split(' ')[^1]));

        Kafka.Replies.On(ApiKey.Fetch, FakeReply.Change<FetchResponse>(
            static response => response.Responses[0].Partitions[0].ErrorCode = ErrorCode.TopicAuthorizationFailed));
        var refused = (await RunAsync("groups list", [])).Succeeded();
        Assert.Matches("behind .* orders +-", refused.Out);
        Assert.Contains("need the permission Read", refused.Error);
    }

    [Fact]
    public async Task Aborted_records_have_no_age_but_those_of_an_open_transaction_have()
    {
        await FillAsync(0, 900);
        await LinesAsync("consume orders -g billing -n 1");
        await using var producer = Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "writer" });
        await producer.InitTransactionsAsync();
        await BeginAsync(600);
        await producer.AbortTransactionAsync();

        // The marker has been written once the next transaction accepts a record.
        await BeginAsync(300);
        Assert.EndsWith(" 5h", (await LinesAsync("groups list"))[1]);

        await producer.AbortTransactionAsync();
        await Wait.UntilAsync(async () => !(await NotesAsync("consume orders --until end")).Contains("open transaction"));
        Assert.DoesNotContain("stopped", string.Concat(await LinesAsync("groups describe billing")));

        await FillAsync(0, 190);
        Assert.Contains("stopped at offset 5", (await LinesAsync("why group billing"))[0]);

        async Task BeginAsync(int age)
        {
            producer.BeginTransaction();
            await producer.SendAsync(new("orders", 0, _now - (age * MinuteMs), "key", "value"));
        }
    }

    [Fact]
    public async Task A_new_group_gets_its_starting_point_and_moves_by_a_number()
    {
        await FillAsync(0, 4, 3, 2, 1);

        Assert.Contains("add --topic", await ErrorAsync("groups seek billing --to start"));
        Assert.Contains("billing is a new consumer group", await NotesAsync("groups seek billing --topic orders -p 0 --to 3 --yes"));
        Assert.Contains("--by -2", await ErrorAsync("groups seek billing --to -2"));
        Assert.Contains("will handle 2 records again", await NotesAsync("groups seek billing --by -2"));
        Assert.Contains("makes billing skip 1 record: add --yes", await ErrorAsync("groups seek billing --topic orders --by 1"));

        Assert.Equal(["3", "2", "1"], await LinesAsync("consume orders -g billing --until end"));
    }

    [Fact]
    public async Task A_member_without_a_client_id_is_shown_by_its_member_id()
    {
        await FillAsync(0, 0);
        await using var consumer = Kafka.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = "billing", EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe(["orders"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);

        JsonNode described = JsonNode.Parse(string.Concat(await LinesAsync("groups describe billing --output json")))!;

        Assert.NotEmpty((string)described[0]!["partitions"]![0]!["client"]!);
    }

    /// <summary>Each value is its record's age in minutes.</summary>
    private async Task FillAsync(int partition, params int[] ages)
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        await Task.WhenAll(ages.Select(age => producer.SendAsync(new("orders", partition, _now - (age * MinuteMs), "key", $"{age}"))));
    }

    private async Task CommitAsync(string group, int partition, long offset) => (await Kafka.Admin.AlterConsumerGroupOffsetsAsync(
        group, new Dictionary<TopicPartition, OffsetAndMetadata> { [new TopicPartition("orders", partition)] = new(offset) })).EnsureSuccess();
}
