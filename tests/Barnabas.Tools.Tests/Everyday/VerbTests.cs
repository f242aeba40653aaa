using Barnabas.Client.Administration.Configs;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class VerbTests : Workstation
{
    [Theory]
    [InlineData("produce order", "did you mean orders?")]
    [InlineData("consume Orders", "did you mean orders?")]
    [InlineData("consume orders --since yesterday", "such as 2h")]
    [InlineData("produce orders -p 3", "0 to 2")]
    [InlineData("produce orders -H source", "source:web")]
    [InlineData("topics delte orders", "did you mean delete?")]
    [InlineData("topics delete order. --yes", "did you mean orders?")]
    [InlineData("topics delete .* --yes", "There is no topic")]
    [InlineData("topics delete orders", "deletes the topic orders and its 1 record: add --yes")]
    [InlineData("topics empty orders", "add --yes")]
    [InlineData("topics set orders retention.bytes=0", "can delete about 1 record of orders: add --yes")]
    [InlineData("topics set orders retention=1m", "10min, 7d or 2GiB")]
    [InlineData("topics create new --set retension=7d", "did you mean retention?")]
    [InlineData("topics set orders retension=7d", "did you mean retention?")]
    [InlineData("topics set orders partitions=2", "cannot be removed")]
    [InlineData("topics set orders partitions=4", "cannot be undone: add --yes")]
    [InlineData("consume orders --offset 0", "add --partition")]
    [InlineData("consume orders -p 0 --offset 7", "has no offset 7")]
    [InlineData("produce orders --key-separator :", "lacks the key separator")]
    [InlineData("groups describe nobody", "There is no group")]
    [Slow]
    public async Task Bad_input_is_explained_and_changes_nothing(string command, string advice)
    {
        await LinesAsync("produce orders", "a");
        string[] before = await LinesAsync("topics list");

        Assert.Contains(advice, (await ErrorAsync(command, "b")).Split('\n')[0]);

        Assert.Equal(before, await LinesAsync("topics list"));
    }

    [Fact]
    public async Task A_group_takes_one_record_and_skips_another()
    {
        await LinesAsync("produce orders -p 1", "a\nb\nc\nd");
        Assert.Equal(["b", "c"], await LinesAsync("consume orders -p 1 --offset 1 -n 2"));
        Assert.Equal(["a"], await LinesAsync("consume orders --since 1000000000000 -n 1"));
        Assert.Equal(["a"], await LinesAsync("consume orders -g billing -n 1"));
        Assert.Equal(["b"], await LinesAsync("consume orders -g billing -n 1 --until end"));

        Assert.Contains("has no offset 5", await ErrorAsync("groups seek billing -p 1 --to 5 --yes"));
        Assert.Contains("will skip 1 record", await NotesAsync("groups seek billing -p 1 --to 3 --yes"));
        await LinesAsync("produce orders -p 2", "e\nf");

        string first = Assert.Single(await LinesAsync("consume orders -g billing -n 1"));
        Assert.Equal(["d", "e", "f"], (await LinesAsync("consume orders -g billing --until end")).Append(first).Order());
    }

    [Theory]
    [InlineData("start", false)]
    [InlineData("status", true)]
    public async Task Help_lists_the_connections_flags_only_where_they_work(string verb, bool isListed) =>
        Assert.Equal(isListed, string.Concat(await LinesAsync($"cluster {verb} --help")).Contains("--command-config"));

    [Fact]
    public async Task Status_counts_internal_topics_apart()
    {
        await Kafka.CreateTopicAsync("__own", 5);
        Assert.Contains("Topics      1, with 3 partitions, and 1 internal with 5", (await RunAsync("cluster status", [])).Lines);
    }

    [Fact]
    public async Task Help_has_the_verbs_before_Kafkas_flags() =>
        Assert.Equal(["Commands:", "Options:"], (await LinesAsync("topics --help")).Intersect(["Options:", "Commands:"]));

    [Theory]
    [InlineData("topics set orders confluent.value.schema.validation=true", "confluent.value.schema.validation", "true")]
    [InlineData("topics set orders retention=1d", "retention.ms", "86400000")]
    [InlineData("topics set orders retention=1.5GiB", "retention.bytes", "1610612736")]
    [InlineData("configs --bootstrap-server @ --alter --topic orders --add-config retention.ms=2h", "retention.ms", "7200000")]
    public async Task Settings_take_units(string command, string key, string value)
    {
        await LinesAsync(command.Replace("@", Kafka.BootstrapServers));

        await using var admin = Kafka.CreateAdmin();
        var topic = ConfigResource.Topic("orders");
        Assert.Equal(value, (await admin.DescribeConfigsAsync([topic]))[topic].Value.Find(key)?.Value);
    }
}
