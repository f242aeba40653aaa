using System.Diagnostics;

namespace Barnabas.Tests;

/// <summary>
/// Makes the real syncs below a directory take as long as on a slower, healthy volume, and counts them. The syncs are served
/// in the order of their arrival, and take no extra time before <see cref="Limit"/>. Start the process through
/// <see cref="SyncFault.RunAsync{T}"/>. Thread-safe.
/// </summary>
public sealed class SlowVolume : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<string> _synced = [];
    private readonly SyncFault _fault;

    /// <summary>When each of the syncs that can run at once will have ended.</summary>
    private TimeSpan[] _freeAt = [TimeSpan.Zero];
    private TimeSpan _latency;

    public SlowVolume(string directory) => _fault = SyncFault.Delay(path => path.StartsWith(directory, StringComparison.Ordinal), ServeAsync);

    /// <summary>A serial drive has one sync at once. A volume with limited operations does <c>1000 * atOnce / latencyMs</c> a second.</summary>
    public void Limit(double latencyMs, int atOnce)
    {
        lock (_gate)
        {
            _latency = TimeSpan.FromMilliseconds(latencyMs);
            _freeAt = new TimeSpan[atOnce];
        }
    }

    /// <summary>Returns the path of each sync since the last call.</summary>
    public string[] TakeSynced()
    {
        lock (_gate)
        {
            string[] synced = [.. _synced];
            _synced.Clear();
            return synced;
        }
    }

    public void Dispose() => _fault.Dispose();

    private Task ServeAsync(string path)
    {
        lock (_gate)
        {
            _synced.Add(path);
            TimeSpan now = _clock.Elapsed;
            int first = Array.IndexOf(_freeAt, _freeAt.Min());
            _freeAt[first] = (_freeAt[first] > now ? _freeAt[first] : now) + _latency;
            return Task.Delay(_freeAt[first] - now);
        }
    }
}
