using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Surveys;

/// <summary>Shares one survey between a user's tabs, and derives rates from one survey to the next. Thread-safe.</summary>
internal sealed class SurveyCache(BrokerCalls calls, TimeProvider time)
{
    /// <summary>A survey is reused for this many times as long as it took, so large clusters are asked less often.</summary>
    private const int RestFactor = 30;

    private static readonly TimeSpan ShortestLife = TimeSpan.FromSeconds(0.5), LongestLife = TimeSpan.FromSeconds(4), LongestRateInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long after a change a broker may still answer with the old state.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, long?> _ends = [];
    private Task<Survey>? _latest;
    private DateTimeOffset _taken, _expires, _settled;

    public Task<Survey> CurrentAsync()
    {
        lock (_gate)
        {
            bool isUsable = _latest is { IsCompleted: false } || (_latest is { IsCompletedSuccessfully: true } && time.GetUtcNow() < _expires && _taken > _settled);
            return isUsable ? _latest! : _latest = Task.Run(TakeAsync);
        }
    }

    /// <summary>Makes the user see their own change.</summary>
    public void Outdate()
    {
        lock (_gate)
        {
            _settled = time.GetUtcNow() + Settling;
        }
    }

    private async Task<Survey> TakeAsync()
    {
        var began = time.GetUtcNow();
        var survey = await Survey.TakeAsync(calls);
        var interval = began - _taken;
        foreach (var topic in survey.Topics.Values)
        {
            long? added = topic.Total(static partition => partition.End) - _ends.GetValueOrDefault(topic.Id);
            topic.Rate = added >= 0 && interval > TimeSpan.Zero && interval < LongestRateInterval ? Math.Round(added.Value / interval.TotalSeconds, 1) : null;
        }

        _ends.Clear();
        foreach (var topic in survey.Topics.Values)
        {
            _ends[topic.Id] = topic.Total(static partition => partition.End);
        }

        var now = time.GetUtcNow();
        (_taken, _expires) = (began, now.AddTicks(Math.Clamp((now - began).Ticks * RestFactor, ShortestLife.Ticks, LongestLife.Ticks)));
        return survey;
    }
}
