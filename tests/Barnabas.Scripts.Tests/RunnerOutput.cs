namespace Barnabas.Scripts.Tests;

/// <summary>What the runner of xUnit prints, and its exit code.</summary>
internal static class RunnerOutput
{
    public static string Run(int passed, params string[] failed) => Of(passed, failed, []);

    public static string Skipping(int passed, params (string Test, string Reason)[] skipped) => Of(passed, [], skipped);

    private static string Of(int passed, string[] failed, (string Test, string Reason)[] skipped) => string.Join('\n',
    [
        "  Starting:    A.Tests",
        .. failed.Select(test => $"    {test} [FAIL]\n      Assert.Equal() Failure\n      Stack Trace:"),
        .. skipped.Select(skip => $"    {skip.Test} [SKIP]\n      {skip.Reason}"),
        "  Finished:    A.Tests (ID = '06bf')",
        "=== TEST EXECUTION SUMMARY ===",
        $"   A.Tests  Total: {passed + failed.Length + skipped.Length}, Errors: 0, Failed: {failed.Length}, Skipped: {skipped.Length}, Not Run: 0, Time: 1.633s",
        $"exit {(failed.Length > 0 ? 1 : 0)}",
    ]);
}
