using System.Collections.Concurrent;
using Barnabas.Broker.Background;

namespace Barnabas.Broker.Checks;

/// <summary>
/// The checks with which the parts of a node report their current problems. They run only for a query or a scrape, so an idle
/// node spends nothing on them. Thread-safe.
/// </summary>
internal sealed class NodeChecks
{
    /// <summary>Shorter than the timeouts of those who ask, so that one check that hangs does not hide the others.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<(string Subject, Func<Inspection, Task> Run)> _checks = new();

    /// <summary>Adds a check. Its subject follows "could not check".</summary>
    public void Add(string subject, Func<Inspection, Task> check) => _checks.Enqueue((subject, check));

    /// <summary>Adds a check that waits for nothing.</summary>
    public void AddInstant(string subject, Action<Inspection> check) => Add(subject, inspection =>
    {
        check(inspection);
        return Task.CompletedTask;
    });

    public Task RunAsync(Inspection inspection, NodeTasks tasks) => Task.WhenAll(_checks.Select(async check =>
    {
        bool isDone = false;
        Task running = tasks.RunAsync($"checking {check.Subject}", async () =>
        {
            await tasks.UntilStopping(FinishAsync(check.Run(inspection))).ConfigureAwait(false);
            isDone = true;
        });
        await running.WaitAsync(Timeout, tasks.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!isDone)
        {
            inspection.Skip(check.Subject, running.IsCompleted ? "see the node's log" : "the check timed out");
        }
    }));

    private static async Task<bool> FinishAsync(Task check)
    {
        await check.ConfigureAwait(false);
        return true;
    }
}
