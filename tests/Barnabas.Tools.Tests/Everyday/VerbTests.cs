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
    [InlineData("groups describe nobody", "There is no group")]
    public async Task Bad_input_is_explained_and_changes_nothing(string command, string advice)
    {
        await LinesAsync("produce orders", "a");
        string[] before = await LinesAsync("topics list");

        Assert.Contains(advice, (await ErrorAsync(command, "b")).Split('\n')[0]);

        Assert.Equal(before, await LinesAsync("topics list"));
    }

    [Theory]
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
