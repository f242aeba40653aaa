namespace Barnabas.Storage.Journaling;

/// <summary>
/// While a thread has this scope, its flushes start no round of a journal. So the flushes of one request share a round,
/// and the later ones do not wait for a round that has only the first. The thread must not wait for them in the scope.
/// </summary>
internal readonly ref struct FlushGathering : IDisposable
{
    [ThreadStatic]
    private static int _depth;

    [ThreadStatic]
    private static List<Journal>? _deferred;

    public static FlushGathering Begin()
    {
        _depth++;
        return default;
    }

    /// <summary>Returns false if the thread has no scope.</summary>
    public static bool TryDefer(Journal journal)
    {
        if (_depth > 0 && !(_deferred ??= []).Contains(journal))
        {
            _deferred.Add(journal);
        }

        return _depth > 0;
    }

    public void Dispose()
    {
        if (--_depth == 0 && _deferred is [_, ..] deferred)
        {
            deferred.ForEach(static journal => journal.StartRound());
            deferred.Clear();
        }
    }
}
