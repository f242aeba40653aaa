namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>
/// Tasks with their roles. An active task in a member's current assignment also has the epoch since which the member owns it; all other epochs are 0.
/// Immutable: the constructor takes over its dictionary.
/// </summary>
internal sealed class TaskSet(Dictionary<(TaskId Task, TaskRole Role), int> epochs)
{
    private readonly Dictionary<(TaskId Task, TaskRole Role), int> _epochs = epochs;

    public static TaskSet Empty { get; } = new([]);

    public int Count => _epochs.Count;

    public IEnumerable<(TaskId Task, TaskRole Role)> All => _epochs.Keys;

    public static TaskSet Of(IEnumerable<(TaskId Task, TaskRole Role)> tasks) => new(tasks.Distinct().ToDictionary(static task => task, static _ => 0));

    /// <summary>Reads the three lists in which messages carry tasks.</summary>
    public static TaskSet Of<T>(List<T> active, List<T> standby, List<T> warmup, Func<T, (string Subtopology, List<int> Partitions)> read)
    {
        return Of(Read(active, TaskRole.Active).Concat(Read(standby, TaskRole.Standby)).Concat(Read(warmup, TaskRole.Warmup)));

        IEnumerable<(TaskId, TaskRole)> Read(List<T> list, TaskRole role) =>
            list.Select(read).SelectMany(entry => entry.Partitions.Select(partition => (new TaskId(entry.Subtopology, partition), role)));
    }

    public bool Contains((TaskId Task, TaskRole Role) task) => _epochs.ContainsKey(task);

    /// <summary>The epoch since which the task is active here, or null if it is not.</summary>
    public int? EpochOf(TaskId task) => _epochs.TryGetValue((task, TaskRole.Active), out int epoch) ? epoch : null;

    public bool IsSubsetOf(TaskSet other) => All.All(other.Contains);

    public bool Overlaps(TaskSet other) => All.Any(other.Contains);

    /// <summary>Compares tasks and roles, but not epochs.</summary>
    public bool HasTasksOf(TaskSet other) => ReferenceEquals(this, other) || (Count == other.Count && IsSubsetOf(other));

    public TaskSet Where(Func<TaskId, bool> keeps) => new(_epochs.Where(entry => keeps(entry.Key.Task)).ToDictionary());

    /// <summary>Replaces the epochs of the active tasks.</summary>
    public TaskSet WithEpochs(Func<TaskId, int> epochOf) =>
        new(All.ToDictionary(static task => task, task => task.Role == TaskRole.Active ? epochOf(task.Task) : 0));

    /// <summary>The tasks of one role as messages carry them: an entry for each subtopology, with everything sorted.</summary>
    public List<T> ToList<T>(TaskRole role, Func<string, List<int>, T> entry) =>
    [
        .. All.Where(task => task.Role == role)
            .GroupBy(static task => task.Task.Subtopology, static task => task.Task.Partition)
            .OrderBy(static subtopology => subtopology.Key, StringComparer.Ordinal)
            .Select(subtopology => entry(subtopology.Key, [.. subtopology.Order()])),
    ];
}
