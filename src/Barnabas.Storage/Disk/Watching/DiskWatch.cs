using System.Runtime.ExceptionServices;
using Barnabas.Threading;

namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// Knows which log directories have a disk that does not answer, so that their work can be kept off the threads that all directories share. A
/// <see cref="WatchedDisk"/> reports the calls. Thread-safe.
/// </summary>
internal sealed class DiskWatch
{
    /// <summary>No file has this name. A frozen file system makes the attempt to delete it wait like any change, and a working one writes nothing.</summary>
    private const string ProbeFile = ".stall-probe";

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The longest path first, because one directory may be inside another.</summary>
    private readonly DiskActivity[] _directories;
    private readonly DiskActivity _elsewhere;
    private readonly IDisk _disk;
    private readonly Threads _threads;

    /// <param name="disk">The disk below the watch.</param>
    /// <param name="directories">The full paths of the log directories and of the metadata's.</param>
    /// <param name="threads">Run the probes.</param>
    /// <param name="time">Times the appends.</param>
    public DiskWatch(IDisk disk, IEnumerable<string> directories, Threads threads, TimeProvider time)
    {
        _disk = disk;
        _threads = threads;
        _directories = [.. directories.Distinct().OrderByDescending(static path => path.Length).Select(path => new DiskActivity(path, time))];
        _elsewhere = new DiskActivity("", time);
    }

    public IReadOnlyList<DiskActivity> Directories => _directories;

    /// <summary>Returns the activity of the directory that holds a path. Paths outside all of them share one that is never overdue.</summary>
    public DiskActivity Of(string path)
    {
        foreach (DiskActivity activity in _directories)
        {
            string directory = activity.Directory;
            if (path.StartsWith(directory, StringComparison.Ordinal)
                && (path.Length == directory.Length || IsSeparator(path[directory.Length]) || IsSeparator(directory[^1])))
            {
                return activity;
            }
        }

        return _elsewhere;
    }

    /// <summary>
    /// Finds disks that were frozen while nothing wrote to them. A loop that works for all directories calls this first, and then skips those that are
    /// <see cref="DiskActivity.IsStalled"/>. Waits for at most a second for each directory. Does nothing if there is only one, because no other is held up then.
    /// </summary>
    public void Probe()
    {
        foreach (DiskActivity activity in _directories.Length > 1 ? _directories : [])
        {
            if (!activity.IsStalled && !_threads.RunWithin(ProbeTimeout, () => Probe(activity)))
            {
                activity.GiveUpOn(DiskCall.Probe);
            }
        }
    }

    /// <summary>Runs work on a directory's disk, and waits for it no longer than for a probe.</summary>
    /// <exception cref="SlowDiskException">The work has not begun, or goes on in the background.</exception>
    public void RunBriefly(string directory, Action work)
    {
        ExceptionDispatchInfo? failure = null;
        if (Of(directory).IsOverdue || !_threads.RunWithin(ProbeTimeout, Run))
        {
            throw new SlowDiskException(directory);
        }

        failure?.Throw();

        void Run()
        {
            try
            {
                work();
            }
            catch (Exception exception)
            {
                // If the caller is gone, its retry meets the failure again.
                failure = ExceptionDispatchInfo.Capture(exception);
            }
        }
    }

    private static bool IsSeparator(char character) => character == Path.DirectorySeparatorChar || character == Path.AltDirectorySeparatorChar;

    private void Probe(DiskActivity activity)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Probe, activity.Directory);
        try
        {
            _disk.DeleteFile(Path.Combine(activity.Directory, ProbeFile));
        }
        catch (IOException)
        {
            // An error is an answer too. The work that follows meets it again, and reports it.
        }
    }
}
