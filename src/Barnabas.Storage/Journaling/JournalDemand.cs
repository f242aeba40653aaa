using Barnabas.Storage.Context;

namespace Barnabas.Storage.Journaling;

/// <summary>Tells whether a log directory has enough small flushes, of enough logs, to gain from a journal. Not thread-safe.</summary>
internal sealed class JournalDemand(JournalOptions options)
{
    private const long PeriodMs = 1000;

    /// <summary>Long enough that the zeros of new files are rarely written.</summary>
    private const long IdlePeriods = 600;

    private long _period;
    private int _logs;
    private int _flushes;
    private long _highUntil = -1;

    /// <summary>Whether the demand has been high in this period or the last.</summary>
    public bool IsHighAt(long uptime) => uptime / PeriodMs <= _highUntil;

    /// <summary>Whether the demand has been low for so long that the files should go.</summary>
    public bool IsOverAt(long uptime) => uptime / PeriodMs > _highUntil + IdlePeriods;

    /// <summary>Counts a small flush.</summary>
    public void Count(IJournaledLog log, long uptime)
    {
        if (uptime / PeriodMs > _period)
        {
            (_period, _logs, _flushes) = (uptime / PeriodMs, 0, 0);
        }

        _flushes++;
        _logs += log.CountedIn == _period ? 0 : 1;
        log.CountedIn = _period;
        if (_logs >= options.MinLogs && _flushes >= options.MinFlushes)
        {
            _highUntil = _period + 1;
        }
    }
}
