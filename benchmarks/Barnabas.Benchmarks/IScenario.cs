namespace Barnabas.Benchmarks;

/// <summary>
/// One operation of the hot path, small enough to repeat a million times. Its name is its key in <c>allocation-budgets.json</c>. Used by
/// one thread: <see cref="SetUp"/>, many <see cref="Run"/>, <see cref="TearDown"/>.
/// </summary>
public interface IScenario
{
    string Name { get; }

    /// <summary>How often the test of the budget repeats the operation.</summary>
    int Repetitions => 2000;

    /// <summary>Whether other threads do part of the work, so that the allocations of the whole process count.</summary>
    bool UsesOtherThreads => false;

    void SetUp();

    void Run();

    void TearDown()
    {
    }
}
