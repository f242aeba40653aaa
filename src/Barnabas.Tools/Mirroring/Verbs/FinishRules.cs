using Barnabas.Tools.Mirroring.Copying;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>Decides when a planned move may end its topics, and when it gives up. It has no I/O, and is owned by one command.</summary>
internal sealed class FinishRules(MirrorTiming timing, long startedMs)
{
    private GroupSnapshot? _seen;
    private long _stillSinceMs;
    private long _progressMs = startedMs;
    private long _lowestLag = long.MaxValue;
    private long _comparedBytes;
    private string? _lastChange;

    public static string HasMembers(string group) => $"The group {group} has members in the source: stop those consumers.";

    public bool HasTimedOut(long nowMs) => nowMs - _progressMs >= timing.MaxWaitMs;

    /// <summary>Returns sentences about all that the command is waiting for. Call it after each step.</summary>
    public List<string> FindObstacles(Mirror mirror, long nowMs)
    {
        List<string> obstacles = [.. mirror.Troubles];
        PartitionCopy[] copies = [.. mirror.Topics.Copies.Where(static copy => copy.Plan.Action == TopicAction.Copy)];
        obstacles.AddRange(copies.Where(mirror.KeyChecks.IsDue)
            .Select(static copy => $"The keys of {copy.Partition} are being compared with the source."));
        if (mirror.KeyChecks.Bytes > _comparedBytes && mirror.Written?.TakenMs - _stillSinceMs >= timing.StandstillMs && !mirror.Troubles.Any())
        {
            _comparedBytes = mirror.KeyChecks.Bytes;
            _progressMs = nowMs;
        }

        if (mirror.Latest is not { } latest || !copies.All(copy => copy.Hold is not null || latest.Ends.ContainsKey(copy)))
        {
            return obstacles.Count > 0 ? [.. obstacles.Distinct()] : ["The source's topics keep changing. "
                + "Stop the clients and tools that create or alter topics there."];
        }

        Watch(latest, copies.Sum(static copy => copy.Report()?.Lag ?? 0), nowMs);
        obstacles.AddRange(latest.Groups.Where(static group => group.HasMembers).Select(static group => HasMembers(group.Id)));
        if (latest.TakenMs - _stillSinceMs < timing.StandstillMs)
        {
            obstacles.Add(_lastChange ?? $"The source must be idle for {timing.StandstillMs / 1000} s.");
        }
        else if (!(mirror.Written?.TakenMs - _stillSinceMs >= timing.StandstillMs))
        {
            obstacles.AddRange(
                from copy in copies
                let progress = copy.Report()
                where progress is { Lag: > 0, Hold: null }
                select $"{copy.Partition} is not copied to its end{(progress.Note is { } note ? $": {note.TrimEnd('.')}" : "")}.");
            obstacles.AddRange(obstacles.Count == 0 ? ["The groups' offsets are not copied yet."] : []);
        }

        return [.. obstacles.Distinct()];
    }

    private void Watch(GroupSnapshot latest, long lag, long nowMs)
    {
        if (ReferenceEquals(latest, _seen))
        {
            return;
        }

        PartitionCopy? grown = _seen is null ? null : latest.Ends.FirstOrDefault(pair => _seen.Ends.GetValueOrDefault(pair.Key, pair.Value) != pair.Value).Key;
        if (grown is not null)
        {
            _lastChange = $"{grown.Partition} is still being written in the source: stop its producers.";
        }
        else if (lag < _lowestLag)
        {
            _lowestLag = lag;
            _progressMs = nowMs;
        }

        if (_seen is null || !latest.HasSameEnds(_seen) || !latest.HasSameOffsets(_seen))
        {
            _stillSinceMs = latest.TakenMs;
            _lastChange ??= _seen is null ? null : "Offsets are still being committed in the source: stop its consumers.";
        }

        _seen = latest;
    }
}
