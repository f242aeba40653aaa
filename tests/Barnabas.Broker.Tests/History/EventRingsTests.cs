using Barnabas.Broker.History;

namespace Barnabas.Broker.Tests.History;

public sealed class EventRingsTests
{
    private readonly EventRings _rings = new(budgetBytes: 20_000);

    [Fact]
    public void A_subject_keeps_its_newest_events()
    {
        for (int time = 0; time < 1000; time++)
        {
            _rings.Add("orders", 0, new(time, 1, "text"), sort: null);
        }

        Assert.Equal(Enumerable.Range(1000 - 64, 64), _rings.Find("orders", 0).Select(static happened => (int)happened.TimeMs));
        Assert.Empty(_rings.Find("orders", 1));
    }

    [Fact]
    public void A_flood_of_one_sort_does_not_push_out_its_cause()
    {
        _rings.Add("orders", 0, new(0, 1, "cause"), sort: null);
        for (int i = 1; i <= 1000; i++)
        {
            _rings.Add("orders", 0, new(i, 1, $"refusal {i}"), "refusal");
        }

        Assert.Equal([("cause", 1L), ("refusal 1000", 1000L)], _rings.Find("orders", -1).Select(static happened => (happened.Text, happened.Count)));
    }

    [Fact]
    public void The_quietest_subjects_are_forgotten_when_the_budget_is_spent()
    {
        for (int i = 0; i < 1000; i++)
        {
            _rings.Add("quiet", i, new(i, 1, "text"), sort: null);
            _rings.Add("busy", -1, new(i, 1, "text"), "same");
        }

        Assert.InRange(_rings.Find("quiet", -1).Count, 10, 100);
        Assert.Single(_rings.Find("quiet", 999));
        Assert.Equal(1000, Assert.Single(_rings.Find("busy", -1)).Count);
    }
}
