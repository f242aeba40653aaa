namespace Barnabas.Scripts.Tests;

/// <summary>What the runner of xUnit prints, and its exit code.</summary>
internal static class RunnerOutput
{
    public const string Timeout = "System.TimeoutException : Not within 60 s: the broker answers.";

    /// <summary>The tests fail with <see cref="Timeout"/>.</summary>
    public static string Run(int passed, params string[] failed) => Failing(passed, [.. failed.Select(test => (test, Timeout))]);

    /// <summary>The five repetitions that a test must pass after a timeout.</summary>
    public static IEnumerable<string> Repetitions(int passed) => Enumerable.Repeat(Run(passed), 5);

    public static string Failing(int passed, params (string Test, string Message)[] failed) => Of(passed, failed, []);

    public static string Skipping(int passed, params (string Test, string Reason)[] skipped) => Of(passed, [], skipped);

    private static string Of(int passed, (string Test, string Message)[] failed, (string Test, string Reason)[] skipped) => string.Join('\n',
    [
        "  Starting:    A.Tests",
        .. failed.Select(failure => $"    {failure.Test} [FAIL]\n      {failure.Message}\n      Stack Trace:"),
        .. skipped.Select(skip => $"    {skip.Test} [SKIP]\n      {skip.Reason}"),
        "  Finished:    A.Tests (ID = '06bf')",
        "=== TEST EXECUTION SUMMARY ===",
        $"   A.Tests  Total: {passed + failed.Length + skipped.Length}, Errors: 0, Failed: {failed.Length}, Skipped: {skipped.Length}, Not Run: 0, Time: 1.633s",
        $"exit {(failed.Length > 0 ? 1 : 0)}",
    ]);
}
