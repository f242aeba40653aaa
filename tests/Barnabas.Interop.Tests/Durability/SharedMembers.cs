using Barnabas.Interop.Tests.Brokers;
using Barnabas.Interop.Tests.Groups;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>Groups of both protocols with real clients, and offsets of a transaction: written through one broker, continued through another.</summary>
internal static class SharedMembers
{
    private const int Partitions = 2;

    private static readonly TimeSpan LoadBound = TimeSpan.FromSeconds(60);

    /// <summary>Groups of both protocols, one that is in use when the broker ends, and offsets committed in a transaction.</summary>
    public static async Task<List<string>> WriteAsync(BrokerProcess broker)
    {
        await TopicAdmin.CreateAsync(broker.Port, "topic", Partitions);
        List<string> values = [.. await GroupBroker.ProduceAsync(broker.Bootstrap, "topic", Partitions, 10)];
        using ObservedGroup classic = await ReadAsync(broker, "classic", ClientKind.Confluent, values);
        using ObservedGroup consumer = await ReadAsync(broker, "consumer", ClientKind.JavaConsumer, values);
        await classic.LeaveAsync("member");
        await consumer.LeaveAsync("member");
        using ObservedGroup used = await ReadAsync(broker, "used", ClientKind.ConfluentCooperative, values);
        await used.KillAsync("member");
        if (broker.Kind == BrokerKind.Apache)
        {
            (await JavaProgram.RunAsync("TransactionalCommit", broker.Bootstrap, "transactional", "topic")).Succeeded();
        }

        return values;
    }

    private static async Task<ObservedGroup> ReadAsync(BrokerProcess broker, string name, ClientKind kind, List<string> values)
    {
        ObservedGroup group = new(broker.Bootstrap, name, "topic");
        await group.JoinAsync(kind, "member");
        await group.ReadsAsync(values);
        await group.CommitAsync("member");
        return group;
    }

    /// <summary>New members begin where the old ones were, in the protocol of the other group too.</summary>
    public static async Task GoOnAsync(BrokerProcess broker, List<string> values)
    {
        string[] more = await GroupBroker.ProduceAsync(broker.Bootstrap, "topic", Partitions, 5);
        using ObservedGroup classic = new(broker.Bootstrap, "classic", "topic");
        using ObservedGroup consumer = new(broker.Bootstrap, "consumer", "topic");
        await classic.JoinAsync(ClientKind.Confluent, "c1", "c2");
        await consumer.JoinAsync(ClientKind.JavaConsumer, "j1", "j2");
        await classic.SettlesAsync(Partitions, "c1", "c2");
        await consumer.SettlesAsync(Partitions, "j1", "j2");
        await classic.ReadsAsync(more);
        await consumer.ReadsAsync(more);
        classic.AssertReadOnce(more);
        consumer.AssertReadOnce(more);
        foreach (string member in (string[])["c1", "c2"])
        {
            await classic.LeaveAsync(member);
        }

        foreach (string member in (string[])["j1", "j2"])
        {
            await consumer.LeaveAsync(member);
        }

        values.AddRange(more);
    }

    /// <summary>A broker answers before it has loaded every partition of its groups.</summary>
    public static async Task ShowsAsync(SharedTools tools, BrokerProcess broker, string[] expected)
    {
        string[] shown = [];
        try
        {
            await Poll.UntilAsync("all groups are loaded", LoadBound, async () => (shown = await OffsetsAsync(tools, broker)).Length >= expected.Length);
        }
        catch (TimeoutException)
        {
            // The comparison says what is missing.
        }

        Assert.Equal(expected, shown);
    }

    /// <summary>Group, topic, partition and offset of everything that is committed.</summary>
    public static async Task<string[]> OffsetsAsync(SharedTools tools, BrokerProcess broker)
    {
        ToolResult described = await tools.RunAsync("consumer-groups", $"--bootstrap-server {broker.Bootstrap} --describe --all-groups --offsets");
        return
        [
            .. from line in described.Succeeded().Lines
               let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
               where words.Length > 4 && words[1] == "topic"
               orderby line
               select string.Join(' ', words[..4]),
        ];
    }
}
