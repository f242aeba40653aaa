namespace Barnabas.Storage.Disk;

/// <summary>
/// Keeps a network thread from waiting for the disk. Within <see cref="Refuse"/>, opening a file or reading bytes that are not in memory throws a
/// <see cref="DiskWaitException"/> on that thread, and the caller retries the whole operation on a thread that may wait. For reads only, because a write would
/// be left half done.
/// </summary>
internal static class DiskWaits
{
    [ThreadStatic]
    private static bool _refused;

    /// <summary>Whether this thread must not wait for the disk at the moment.</summary>
    public static bool AreRefused => _refused;

    /// <summary>Forbids this thread to wait for the disk until the scope is disposed, which must happen on the same thread.</summary>
    public static Scope Refuse() => Set(refused: true);

    /// <summary>
    /// Lets this thread wait again until the scope is disposed. For work that a read triggers: a fetch can show a leader that records are committed, and the
    /// operations that waited for that may write.
    /// </summary>
    public static Scope Allow() => Set(refused: false);

    /// <summary>Called before anything that may wait for the disk.</summary>
    /// <exception cref="DiskWaitException">This thread must not wait at the moment.</exception>
    public static void Announce()
    {
        if (_refused)
        {
            throw new DiskWaitException();
        }
    }

    private static Scope Set(bool refused)
    {
        var scope = new Scope(_refused);
        _refused = refused;
        return scope;
    }

    public readonly ref struct Scope(bool before)
    {
        public void Dispose() => _refused = before;
    }
}
