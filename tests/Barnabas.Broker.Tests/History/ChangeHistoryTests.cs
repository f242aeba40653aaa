using Barnabas.Broker.History;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.History;

public sealed class ChangeHistoryTests
{
    private const int Max = ChangeHistory.MaxChanges;

    private readonly ChangeHistory _history = new(nodeId: 1, new FakeTimeProvider());

    [Fact]
    public void Changes_of_many_resources_evict_the_oldest()
    {
        for (int n = 0; n < 3 * Max; n++)
        {
            Add($"{n}", resource: $"user-{n % (Max / 2)}");
        }

        Assert.Equal(Enumerable.Range(2 * Max, Max).Select(static n => $"{n}"), Texts());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30_000)]
    public void A_flood_of_changes_to_one_resource_evicts_only_its_own(int length)
    {
        Add("first", resource: "orders");
        for (int n = 0; n < 2 * Max; n++)
        {
            Add(new string('x', length), resource: "flooded");
        }

        Assert.Equal("first", Texts()[0]);
        Assert.InRange(Texts().Count, 2, Math.Min(Max, 1 + (ChangeHistory.MaxCharacters / length)));
    }

    private void Add(string text, string resource) => _history.Add(text, [new RecentChanges.NeededRight { Name = resource }]);

    private List<string> Texts() => _history.Find(new HistoryQuery(HistoryKind.Changes, "")).ConvertAll(static change => change.Text);
}
