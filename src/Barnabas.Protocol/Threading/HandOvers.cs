namespace Barnabas.Threading;

/// <summary>
/// Postpones passing work to other threads until this thread has sent its own responses. A crowd of threads that wake up would
/// otherwise take the processor from this one.
/// </summary>
internal static class HandOvers
{
    [ThreadStatic]
    private static bool _isPostponing;

    [ThreadStatic]
    private static Action? _postponed;

    /// <summary>Hands over now or, if this thread is postponing, at the end of its outermost scope.</summary>
    public static void Run(Action handOver)
    {
        if (_isPostponing)
        {
            _postponed += handOver;
        }
        else
        {
            handOver();
        }
    }

    /// <summary>Postpones this thread's hand-overs until the result is disposed. The thread must not wait meanwhile.</summary>
    public static Scope Postpone()
    {
        var scope = new Scope(isOutermost: !_isPostponing);
        _isPostponing = true;
        return scope;
    }

    public readonly ref struct Scope(bool isOutermost)
    {
        public void Dispose()
        {
            if (isOutermost)
            {
                (Action? due, _postponed, _isPostponing) = (_postponed, null, false);
                due?.Invoke();
            }
        }
    }
}
