using Barnabas.Cli.Kubernetes;

namespace Barnabas.Tools.Tests.Kubernetes;

/// <summary>Three pods are asked to stop at any time, and each reads the others one by one.</summary>
public sealed class StopOrderTests
{
    private const int Count = 3;
    private const char Waiting = 'w';
    private const char Claiming = 'c';
    private const char Stopping = 's';
    private const char Down = 'd';
    private const char Restarted = 'r';
    private const string Unasked = "...";

    [Fact]
    public void One_pod_is_away_at_a_time_and_all_get_their_turn()
    {
        foreach (var state in StateSpace.From((Pods: "www", Seen: Unasked + Unasked + Unasked), Steps))
        {
            Assert.True(state.Pods.Count(static pod => pod is Stopping or Down) <= 1, state.Pods);
            if (state.Seen.All(static answer => answer == '.'))
            {
                Assert.Contains(StateSpace.From(state, Steps), static later => later.Pods == "rrr");
            }
        }
    }

    [Fact]
    public void Pod_that_has_just_started_is_given_time()
    {
        PodStatus[] others = [new(1) { UptimeMs = 1000 }];
        Assert.Equal(StopStep.Claim, StopOrder.Next(0, hasClaimed: true, others, gapMs: 1001));
        Assert.Equal(StopStep.Stop, StopOrder.Next(0, hasClaimed: true, others, gapMs: 1000));
    }

    private static IEnumerable<(string Pods, string Seen)> Steps((string Pods, string Seen) state)
    {
        var (pods, seen) = state;
        foreach (int id in Enumerable.Range(0, Count).Where(id => pods[id] != Restarted))
        {
            if (pods[id] is Stopping or Down)
            {
                yield return (pods.With(id, pods[id] == Stopping ? Down : Restarted), seen);
                continue;
            }

            int row = id * Count;
            int[] others = [.. Enumerable.Range(0, Count).Except([id])];
            int[] unasked = Array.FindAll(others, other => seen[row + other] == '.');
            foreach (int other in unasked)
            {
                yield return (pods, seen.With(row + other, pods[other] switch { Stopping => Claiming, Restarted => Waiting, var pod => pod }));
            }

            if (unasked.Length == 0)
            {
                PodStatus[] answers = Array.ConvertAll(others, other =>
                    new PodStatus(other) { ClaimsStop = seen[row + other] == Claiming, Error = seen[row + other] == Down ? "down" : null });
                char next = StopOrder.Next(id, pods[id] == Claiming, answers, gapMs: 0) switch
                {
                    StopStep.Stop => Stopping,
                    StopStep.Claim => Claiming,
                    _ => Waiting,
                };
                yield return (pods.With(id, next), seen[..row] + Unasked + seen[(row + Count)..]);
            }
        }
    }
}
