namespace Barnabas.Storage.Directories;

/// <summary>
/// Spreads the rolls that only retention asks for over time. A roll costs several syncs, and all logs of a directory may
/// be due at once, as after an upgrade or a weekend. Thread-safe.
/// </summary>
internal sealed class PacedRolls
{
    public const int MaxPerSecond = 2;
    public const int MaxAtOnce = 4;

    private readonly Lock _gate = new();
    private readonly Queue<Action> _waiting = new();
    private int _turns = MaxAtOnce;

    /// <summary>Returns true if the caller may roll now. Otherwise the action runs when its turn has come.</summary>
    public bool TakeTurnOr(Action later)
    {
        lock (_gate)
        {
            if (_turns > 0)
            {
                _turns--;
                return true;
            }

            _waiting.Enqueue(later);
            return false;
        }
    }

    /// <summary>Called once a second. Returns the rolls whose turn has come.</summary>
    public Action[] Tick()
    {
        lock (_gate)
        {
            Action[] due = _waiting.Count == 0 ? [] : new Action[Math.Min(_waiting.Count, MaxPerSecond)];
            for (int i = 0; i < due.Length; i++)
            {
                due[i] = _waiting.Dequeue();
            }

            _turns = Math.Min(_turns + MaxPerSecond - due.Length, MaxAtOnce);
            return due;
        }
    }
}
