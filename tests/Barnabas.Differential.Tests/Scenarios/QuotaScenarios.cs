using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Setting and describing client quotas.</summary>
internal static class QuotaScenarios
{
    private const string Rate = "producer_byte_rate";
    private const string Connections = "connection_creation_rate";
    private const double Ample = 1e9;
    private const sbyte Exact = 0, Default = 1, Any = 2;

    private static readonly string[] s_entities = ["user=a", "user", "client-id=c", "user=a client-id=c", "user=b client-id", "ip=10.0.0.1", "ip"];

    private static readonly (string Type, sbyte Match, string? Name)[][] s_filters =
    [
        [], [("user", Exact, "a")], [("user", Default, null)], [("user", Any, null)], [("user", Any, null), ("client-id", Default, null)], [("ip", Any, null)],
        [("user", Exact, null)], [("user", Any, "a")], [("user", 7, null)], [("", Any, null)], [("team", Any, null)],
        [("user", Any, null), ("user", Any, null)], [("user", Any, null), ("ip", Any, null)],
    ];

    public static Scenario[] All { get; } =
    [
        new("Quotas are set, filtered and removed", ApiKey.DescribeClientQuotas, async (peer, version) =>
        {
            foreach (double? value in (double?[])[Ample, null])
            {
                foreach (string entity in s_entities)
                {
                    await peer.AskAsync(new AlterClientQuotasRequest { Entries = [Entry(entity, (entity[0] == 'i' ? Connections : Rate, value))] }, version);
                }

                await peer.SettleAsync();
                foreach (var filter in s_filters)
                {
                    var components = filter.Select(part => new DescribeClientQuotasRequest.ComponentData { EntityType = part.Type, MatchType = part.Match, Match = part.Name });
                    await peer.AskAsync(new DescribeClientQuotasRequest { Components = [.. components] }, version, reduce: Sort);
                    await peer.AskAsync(new DescribeClientQuotasRequest { Components = [.. components], Strict = true }, version, reduce: Sort);
                }
            }
        }),
        new("Quotas with mistakes", ApiKey.AlterClientQuotas, async (peer, version) =>
        {
            AlterClientQuotasRequest.EntryData[][] requests =
            [
                [Entry("", (Rate, 1))], [Entry("team=a", (Rate, 1))], [Entry("user=", (Rate, 1))], [Entry("user=a ip=10.0.0.1", (Rate, 1))],
                [Entry("user=a", (Connections, 1))], [Entry("ip=10.0.0.1", (Rate, 1))], [Entry("ip=10.0.0.1", (Connections, 3e9))],
                [Entry("user=a", (Rate, 0))], [Entry("user=a", (Rate, 1.5))], [Entry("user=a", (Rate, 1e30))], [Entry("user=a", ("request_percentage", 0.5))],
                [Entry("user=a", ("speed", 1))], [Entry("user=a", ("speed", null))], [Entry("user=a")],
                [Entry("user=a", (Rate, 1), (Rate, 2))], [Entry("user=a", (Rate, 1)), Entry("user=a", (Rate, 2))],
            ];
            foreach (var entries in requests)
            {
                await peer.AskAsync(new AlterClientQuotasRequest { Entries = [.. entries], ValidateOnly = true }, version);
            }
        }),
    ];

    /// <param name="entity">Such as "user=a client-id", where a type without a name is its default.</param>
    /// <param name="quotas">Null removes one.</param>
    public static AlterClientQuotasRequest.EntryData Entry(string entity, params (string Key, double? Value)[] quotas) => new()
    {
        Entity =
        [
            .. from part in entity.Split(' ', StringSplitOptions.RemoveEmptyEntries)
               let words = part.Split('=')
               select new AlterClientQuotasRequest.EntityData { EntityType = words[0], EntityName = words.ElementAtOrDefault(1) },
        ],
        Ops = [.. quotas.Select(static quota => new AlterClientQuotasRequest.OpData { Key = quota.Key, Value = quota.Value ?? 0, Remove = quota.Value is null })],
    };

    private static void Sort(DescribeClientQuotasResponse response) => response.Entries =
        response.Entries?.OrderBy(static entry => string.Join(' ', entry.Entity.Select(static part => $"{part.EntityType}={part.EntityName}").Order())).ToList();
}
