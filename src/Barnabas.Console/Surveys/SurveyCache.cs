using Barnabas.Operations.Surveys;

namespace Barnabas.WebConsole.Surveys;

/// <summary>Shares one survey between a user's tabs, and decides when it needs another round. Thread-safe.</summary>
internal sealed class SurveyCache(BrokerCalls calls, TimeProvider time)
{
    /// <summary>A survey is reused for this many times as long as it took, so large clusters are asked less often.</summary>
    private const int ReuseFactor = 30;

    private static readonly TimeSpan ShortestLife = TimeSpan.FromSeconds(0.5), MaxLife = TimeSpan.FromSeconds(4), MaxUnused = TimeSpan.FromMinutes(1);

    /// <summary>Raises <see cref="MaxLife"/> to a minute at a million partitions, where a round takes several seconds.</summary>
    private static readonly TimeSpan MaxLifePerPartition = TimeSpan.FromMicroseconds(60);

    /// <summary>How long after a change a broker may still respond with the old state.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task<Survey>? _latest;
    private TimeSpan _taken, _expires, _settled = TimeSpan.MinValue;

    private TimeSpan Now => time.GetElapsedTime(0);

    public Task<Survey> CurrentAsync()
    {
        lock (_gate)
        {
            Prefetch();
            return _latest!;
        }
    }

    /// <summary>Starts a survey, unless the latest is still good. <see cref="CurrentAsync"/> repeats one that has failed.</summary>
    public void Prefetch()
    {
        lock (_gate)
        {
            bool isUsable = _latest is { IsCompleted: false } || (_latest is { IsCompletedSuccessfully: true } && Now < _expires && _taken > _settled);
            var previous = _latest is { IsCompletedSuccessfully: true } ? _latest.Result : null;
            if (!isUsable)
            {
                _latest = Task.Run(() => UpdateAsync(previous ?? new Survey(calls)));
            }
        }
    }

    /// <summary>Invalidates the survey, so that users see their own changes.</summary>
    public void Outdate()
    {
        lock (_gate)
        {
            _settled = Now + Settling;
        }
    }

    /// <summary>Frees the survey of a user whose tabs are closed, long before the session ends.</summary>
    public void ForgetIfUnused()
    {
        lock (_gate)
        {
            _latest = _latest is { IsCompleted: true } && Now - _expires > MaxUnused ? null : _latest;
        }
    }

    private async Task<Survey> UpdateAsync(Survey survey)
    {
        var began = Now;
        await survey.UpdateAsync(began - _taken);
        var now = Now;
        long maxTicks = Math.Max(MaxLife.Ticks, MaxLifePerPartition.Ticks * survey.Topics.Sum(static topic => topic.Partitions.Length));
        (_taken, _expires) = (began, now + TimeSpan.FromTicks(Math.Clamp((now - began).Ticks * ReuseFactor, ShortestLife.Ticks, maxTicks)));
        return survey;
    }
}
