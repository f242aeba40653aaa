using System.Collections.Concurrent;

namespace Barnabas.Interop.Tests.Loads;

/// <summary>What a client reported as an error, or did wrong. Thread-safe.</summary>
internal sealed class Failures
{
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly ConcurrentQueue<string> _repeated = new();
    private readonly ConcurrentQueue<string> _clues = new();

    public void Add(string failure) => _failures.Enqueue(failure);

    /// <summary>Notes an error after which the client tries again by itself. Only what happens without a crash must not lead to any.</summary>
    public void AddRepeated(string failure) => _repeated.Enqueue(failure);

    /// <summary>Notes something that is no failure, but is shown with one because it may explain it.</summary>
    public void AddClue(string clue) => _clues.Enqueue(clue);

    public void AssertNone() => AssertEmpty(_failures);

    public void ForgetRepeated() => _repeated.Clear();

    public void AssertNoneRepeated() => AssertEmpty(_repeated);

    private void AssertEmpty(ConcurrentQueue<string> failures) =>
        Assert.True(failures.IsEmpty, $"{failures.Count} failures:\n{string.Join('\n', _clues.Take(5).Concat(failures.Take(20)))}");
}
