using System.Collections.Concurrent;
using Barnabas.Interop.Tests.Verification.Histories;

namespace Barnabas.Interop.Tests.Verification;

/// <summary>Collects the history of a run, and a diary of its faults and errors. Thread-safe.</summary>
internal sealed class Recorder
{
    private readonly ConcurrentQueue<Operation> _history = new();
    private readonly ConcurrentQueue<string> _diary = new();
    private long _lastValue;

    public IReadOnlyList<Operation> History => [.. _history];

    public long NextValue() => Interlocked.Increment(ref _lastValue);

    public void Add(Operation operation) => _history.Enqueue(operation);

    public void Note(string what) => _diary.Enqueue($"{DateTime.Now:HH:mm:ss.fff} before operation {_history.Count}: {what}");

    public void Save(string directory)
    {
        File.WriteAllLines(Path.Combine(directory, "history.txt"), _history.Select(static (operation, index) => $"{index} {operation}"));
        File.WriteAllLines(Path.Combine(directory, "diary.txt"), _diary);
    }
}
