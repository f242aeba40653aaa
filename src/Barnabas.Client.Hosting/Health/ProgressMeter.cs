namespace Barnabas.Client.Hosting.Health;

/// <summary>The one measure of health: how long work has waited without progress. Pure.</summary>
internal sealed class ProgressMeter(TimeSpan limit)
{
    private Dictionary<(object Key, long Progress), TimeSpan> _since = [];

    /// <summary>Takes all work that waits now, and returns the reasons of that which has reached its limit.</summary>
    public List<Trouble> Sample(IEnumerable<WaitingWork> waiting, TimeSpan now)
    {
        Dictionary<(object, long), TimeSpan> kept = [];
        List<Trouble> stalls = [];
        foreach (WaitingWork work in waiting)
        {
            TimeSpan since = _since.GetValueOrDefault((work.Key, work.Progress), now);
            kept[(work.Key, work.Progress)] = since;
            if ((work.Waited ?? (now - since)) >= (work.Limit ?? limit))
            {
                stalls.Add(work.Reason);
            }
        }

        _since = kept;
        return stalls;
    }
}
