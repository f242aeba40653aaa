namespace Barnabas.WebConsole.Sessions;

/// <summary>A session's latest actions, by the ids that its pages have chosen. Thread-safe.</summary>
internal sealed class ActionTable
{
    private const int MaxActions = 256;

    private readonly OrderedDictionary<int, RunningAction> _actions = [];
    private readonly Lock _gate = new();

    /// <summary>Adds an unknown action, because the request to stop it may overtake the action's own request.</summary>
    public RunningAction this[int id]
    {
        get
        {
            lock (_gate)
            {
                if (_actions.TryAdd(id, new RunningAction()) && _actions.Count > MaxActions)
                {
                    _actions.RemoveAt(0);
                }

                return _actions[id];
            }
        }
    }
}
