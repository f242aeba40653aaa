using Barnabas.Threading;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>
/// Limits how many ranges of dead letters are written at a time. Waiting groups take turns, so that the many partitions of a group whose topic is slow cannot
/// use up the time of other groups' attempts. Thread-safe.
/// </summary>
internal sealed class DeadLetterTurns(int maxActive, Threads threads)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Queue<Completion>> _waiting = new(StringComparer.Ordinal);
    private readonly Queue<string> _groups = [];
    private int _active;

    /// <summary>Completes when the caller may start. <see cref="Leave"/> must follow.</summary>
    public Task EnterAsync(string groupId)
    {
        lock (_gate)
        {
            if (_active < maxActive)
            {
                _active++;
                return Task.CompletedTask;
            }

            if (!_waiting.TryGetValue(groupId, out var turns))
            {
                _waiting.Add(groupId, turns = []);
                _groups.Enqueue(groupId);
            }

            Completion turn = new(threads);
            turns.Enqueue(turn);
            return turn.Task;
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (!_groups.TryDequeue(out string? groupId))
            {
                _active--;
                return;
            }

            var turns = _waiting[groupId];
            turns.Dequeue().Complete();
            if (turns.Count > 0)
            {
                _groups.Enqueue(groupId);
            }
            else
            {
                _waiting.Remove(groupId);
            }
        }
    }
}
