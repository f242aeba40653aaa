using System.Runtime.ExceptionServices;

namespace Barnabas.Tests;

/// <summary>
/// Fails a test project if a state machine found one of its invariants broken. The exception alone may fail no test,
/// because a broker logs what its loops throw and tries again. Directory.Build.props makes this a fixture of every project.
/// </summary>
public sealed class InvariantWatch : IDisposable
{
    /// <summary>By name, because the type is internal, and not every test project loads its assembly.</summary>
    private const string ExceptionName = "BrokenInvariantException";

    private static readonly AsyncLocal<bool> s_isExpected = new();
    private string? _first;

    public InvariantWatch() => AppDomain.CurrentDomain.FirstChanceException += OnThrown;

    /// <summary>Asserts that a deliberate mistake breaks an invariant, and that the message contains a text.</summary>
    public static void AssertBreaks(string violation, Action mistake)
    {
        var thrown = Tolerate(() => Assert.ThrowsAny<InvalidOperationException>(mistake));
        Assert.Equal(ExceptionName, thrown.GetType().Name);
        Assert.Contains(violation, thrown.Message, StringComparison.Ordinal);
    }

    /// <summary>Runs code that may break invariants on purpose, such as a simulation with a mistake built in.</summary>
    public static T Tolerate<T>(Func<T> run)
    {
        bool wasExpected = s_isExpected.Value;
        s_isExpected.Value = true;
        try
        {
            return run();
        }
        finally
        {
            s_isExpected.Value = wasExpected;
        }
    }

    public void Dispose()
    {
        AppDomain.CurrentDomain.FirstChanceException -= OnThrown;
        if (Interlocked.Exchange(ref _first, null) is { } violation)
        {
            Assert.Fail($"An invariant was broken: {violation}");
        }
    }

    private void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception.GetType().Name == ExceptionName && !s_isExpected.Value)
        {
            Interlocked.CompareExchange(ref _first, $"{thrown.Exception.Message}\n{Environment.StackTrace}", null);
        }
    }
}
