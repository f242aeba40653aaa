using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Disconnects the clients of a broker that has heard from neither the controller nor a follower for most of a session. Others are about to lead its
/// partitions, and a lost connection is the one thing that makes every client try another broker. After two sessions it leaves its clients alone: it may be the
/// last broker alive. <c>signsOfLife</c> changes whenever another node is heard from, and <c>mayBeReplaced</c> is true if this broker leads a partition that
/// another could lead. Runs on a timer, until disposed.
/// </summary>
internal sealed partial class IsolationWatch : IAsyncDisposable
{
    private const int TickMs = 250;

    private readonly Func<long> _signsOfLife;
    private readonly Func<bool> _mayBeReplaced;
    private readonly Action _disconnect;
    private readonly int _sessionMs;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private long _seen;

    /// <summary>Counted in ticks, so that a broker that was frozen gets time to hear from the others.</summary>
    private long _silentMs;

    public IsolationWatch(Func<long> signsOfLife, Func<bool> mayBeReplaced, Action disconnect, int sessionMs, TimeProvider time, ILogger logger)
    {
        (_signsOfLife, _mayBeReplaced, _disconnect, _sessionMs, _logger) = (signsOfLife, mayBeReplaced, disconnect, sessionMs, logger);
        _timer = time.CreateTimer(_ => Tick(), null, TimeSpan.FromMilliseconds(TickMs), TimeSpan.FromMilliseconds(TickMs));
    }

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void Tick()
    {
        try
        {
            Check();
        }
        catch (Exception failure)
        {
            LogFailed(failure);
        }
    }

    private void Check()
    {
        long signs = _signsOfLife();
        (_silentMs, _seen) = (signs == _seen ? _silentMs + TickMs : 0, signs);
        long limitMs = _sessionMs * 3L / 4;
        if (_silentMs < limitMs || _silentMs >= 2L * _sessionMs || !_mayBeReplaced())
        {
            return;
        }

        if (_silentMs - TickMs < limitMs)
        {
            LogIsolated(_silentMs);
        }

        _disconnect();
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Checking whether this broker is cut off failed and will be retried")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "No other node has been heard from for {SilentMs} ms. For a few seconds, clients are disconnected so that they look for new leaders. Check this broker's network")]
    private partial void LogIsolated(long silentMs);
}
