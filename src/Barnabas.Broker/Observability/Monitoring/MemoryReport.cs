using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Memory;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Monitoring;

/// <summary>Shows who holds how much of the memory budget, in the metrics and in <c>barnabas why memory</c>. Thread-safe.</summary>
internal sealed class MemoryReport : BackgroundPart
{
    /// <summary>Every address can be an owner, so only the largest holdings are named.</summary>
    public const int MaxHoldings = 20;

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(10);

    private readonly MemoryBudget _memory;
    private readonly Func<Task>[] _refreshes;

    /// <param name="node">The node.</param>
    /// <param name="refreshes">Update the holdings that are measured instead of counted.</param>
    public MemoryReport(NodeContext node, params Func<Task>[] refreshes)
        : base(node.NewTasks(node.Logging.CreateLogger<MemoryReport>()))
    {
        _memory = node.Memory;
        _refreshes = refreshes;
        node.History.MemoryStatus = DescribeAsync;
    }

    public override Task StartAsync(CancellationToken cancellation)
    {
        Tasks.Every("checking the memory of stored state", RefreshInterval, RefreshIfCrowded);
        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments)
    {
        instruments.BeforeCollecting(RefreshAsync);
        instruments.Gauges("barnabas.memory.limit.bytes", "Size of each pool of the memory budget.", () => ByPool(_memory.LimitOf));
        instruments.Gauges("barnabas.memory.used.bytes", "Reserved bytes of each pool of the memory budget.", () => ByPool(_memory.UsedOf));
        instruments.Gauges(
            "barnabas.memory.held.bytes",
            $"The {MaxHoldings} largest holdings of the memory budget, by user or address.",
            () => _memory.Holdings().Take(MaxHoldings).Select(
                static held => Instruments.Series(held.Bytes, "owner", held.Owner, "use", MemoryBudget.NameOf(held.Use))));
        instruments.Total("barnabas.memory.waits", "Reservations that waited for the memory budget.", () => _memory.Waits);
        instruments.Total("barnabas.memory.refusals", "Reservations that the memory budget refused.", () => _memory.Refusals);
    }

    private static IEnumerable<Measurement<long>> ByPool(Func<BudgetPool, long> read) =>
        Enum.GetValues<BudgetPool>().Select(pool => Instruments.Series(read(pool), "pool", MemoryBudget.NameOf(pool)));

    /// <summary>Otherwise, state that has been deleted would keep other kinds from growing until the next scrape.</summary>
    private void RefreshIfCrowded()
    {
        if (_memory.IsCrowded(BudgetPool.State))
        {
            Tasks.Start("measuring the memory of stored state", RefreshAsync);
        }
    }

    private Task RefreshAsync() => Task.WhenAll(_refreshes.Select(static refresh => refresh()));

    private async Task<List<(string Text, string? Topic)>> DescribeAsync(string owner)
    {
        await RefreshAsync().ConfigureAwait(false);
        var pools = Enum.GetValues<BudgetPool>().Select(
            pool => $"{MemoryBudget.NameOf(pool)} {Wording.Size(_memory.UsedOf(pool))} of {Wording.Size(_memory.LimitOf(pool))}");
        var holdings = _memory.Holdings().Where(held => owner.Length == 0 || held.Owner == owner).Take(MaxHoldings);
        return
        [
            ($"in use: {string.Join(", ", pools)}; {_memory.Waits} waits and {_memory.Refusals} refusals since the start", null),
            .. holdings.Select(static held =>
                ($"{held.Owner} holds {Wording.Size(held.Bytes)} for {MemoryBudget.NameOf(held.Use)}", MemoryOwners.TopicOf(held.Owner))),
        ];
    }
}
