using static Barnabas.Scripts.Tests.RunnerOutput;

namespace Barnabas.Scripts.Tests;

/// <summary>What <c>test.sh</c> makes of failures. The test projects are played by scripts, so a run takes a second.</summary>
public sealed class TestScriptTests : IDisposable
{
    private readonly ScriptedRepository _repository = new();

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData(RunnerOutput.Timeout)]
    [InlineData("System.IO.IOException : A request timed out waiting for its response.\n      ---- System.TimeoutException : Timed out.")]
    [InlineData("System.Net.Sockets.SocketException : Address already in use")]
    [InlineData($"Class fixture type 'A.Broker' threw in InitializeAsync\n      ---- {RunnerOutput.Timeout}")]
    public void A_failure_of_the_machine_that_does_not_repeat_is_flaky_and_counts_as_passed(string message)
    {
        _repository.Project("A.Tests", [Failing(passed: 4, ("A.Groups.JoinTests.Joins", message)), .. Repetitions(passed: 1)]);
        _repository.Project("B.Tests", Run(passed: 2));

        ScriptResult result = _repository.Test();

        Assert.Equal("7 passed, 0 failed", result.LastLine);
        Assert.Equal(0, result.ExitCode);
        Assert.Equal(["FLAKY   A.Groups.JoinTests.Joins"], result.Flaky);
        Assert.Equal(["", .. Enumerable.Repeat("-method A.Groups.JoinTests.Joins", 5)], _repository.RunsOf("A.Tests"));
        Assert.Equal([""], _repository.RunsOf("B.Tests"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void A_test_that_fails_in_any_repetition_fails_the_run(int repetition)
    {
        const string Test = "A.JoinTests.Joins";
        _repository.Project("A.Tests", [Run(4, Test), .. Repetitions(1).Take(repetition - 1), Run(0, Test), .. Repetitions(1)]);

        ScriptResult result = _repository.Test();

        Assert.Equal("4 passed, 1 failed", result.LastLine);
        Assert.Equal(1, result.ExitCode);
        Assert.Empty(result.Flaky);
        Assert.Equal(1 + repetition, _repository.RunsOf("A.Tests").Count);
        Assert.Contains($"in repetition {repetition} of 5: {Test}", result.Output);
    }

    [Fact]
    public void A_repetition_that_skips_the_test_is_no_pass()
    {
        _repository.Project("A.Tests", [Run(4, "A.T.Joins"), Run(1), Skipping(0, ("A.T.Joins", "No port.")), .. Repetitions(1)]);

        Assert.Equal("4 passed, 1 failed", _repository.Test().LastLine);
    }

    [Fact]
    public void The_rows_of_a_theory_run_again_together()
    {
        string first = Run(3, "A.T.Reads(text: \"a b (c) [FAIL]\", count: 1)", "A.T.Reads(text: \"d\", count: 2)", "A.T+Inner.Generic<System.Int32>(x: 1)");
        _repository.Project("A.Tests", [first, .. Repetitions(5), .. Repetitions(1)]);

        ScriptResult result = _repository.Test();

        Assert.Equal("6 passed, 0 failed", result.LastLine);
        Assert.Equal(["", "-method A.T+Inner.Generic", "-method A.T.Reads"], _repository.RunsOf("A.Tests").Distinct());
    }

    [Fact]
    public void A_real_break_costs_three_more_runs()
    {
        string[] failures = [.. Enumerable.Range(10, 40).Select(number => $"A.T.Test{number}")];
        _repository.Project("A.Tests", [Run(1, failures), Run(0, "A.T.Test10"), .. Repetitions(1), Run(0, "A.T.Test12"), Run(0, "A.T.Test13")]);

        ScriptResult result = _repository.Test();

        Assert.Equal("2 passed, 39 failed", result.LastLine);
        Assert.Equal(1 + 5 + 3, _repository.RunsOf("A.Tests").Count);
        Assert.Contains("not run again: the other 36", result.Output);
    }

    [Theory]
    [InlineData("Unhandled exception. System.InvalidOperationException: too bad\nexit 134")]
    [InlineData("   A.Tests  Total: 5, Errors: 1, Failed: 0, Skipped: 0, Not Run: 0, Time: 1.6s\nexit 1")]
    [InlineData("   A.Tests  Total: 5, Errors: 0, Failed: 0, Skipped: 0, Not Run: 0, Time: 1.6s\nexit 139")]
    [InlineData($"    A.T.Reads [FAIL]\n      {RunnerOutput.Timeout}\nexit 134")]
    [InlineData("wait")]
    public void A_project_that_ends_badly_fails_the_run(string end)
    {
        _repository.Project("A.Tests", end, Run(6));

        ScriptResult result = _repository.Test(seconds: end == "wait" ? 8 : 900);

        Assert.EndsWith(" passed, 1 failed", result.LastLine);
        Assert.Equal([""], _repository.RunsOf("A.Tests"));
    }

    [Theory]
    [InlineData("Assert.Equal() Failure: Values differ")]
    [InlineData("System.NullReferenceException : Object reference not set to an instance of an object.")]
    [InlineData($"Records are lost. The broker logged:\n      {RunnerOutput.Timeout}")]
    public void A_wrong_value_gets_no_second_run(string message)
    {
        _repository.Project("A.Tests", Failing(4, ("A.T.Reads", message)), Run(1));

        ScriptResult result = _repository.Test();

        Assert.Equal((1, "4 passed, 1 failed"), (result.ExitCode, result.LastLine));
        Assert.Equal([""], _repository.RunsOf("A.Tests"));
    }

    [Fact]
    public void A_timeout_in_one_row_of_a_theory_does_not_excuse_a_wrong_value_in_another()
    {
        string first = Failing(0, ("A.T.Reads(x: 1)", RunnerOutput.Timeout), ("A.T.Reads(x: 2)", "Assert.Empty() Failure"));
        _repository.Project("A.Tests", [first, .. Repetitions(2)]);

        Assert.Equal("1 passed, 1 failed", _repository.Test().LastLine);
    }

    [Fact]
    public void A_broken_invariant_fails_the_run_even_if_the_test_that_it_held_up_passes_later()
    {
        const string Broken = $"""
                A.T.Reads [FAIL]
                  {RunnerOutput.Timeout}
                [Test Assembly Cleanup Failure (A.Tests.dll)] Xunit.Sdk.TestPipelineException
                  ---- An invariant was broken: Node 1 changed its vote.
               A.Tests  Total: 6, Errors: 1, Failed: 1, Skipped: 0, Not Run: 0, Time: 1.6s
            exit 1
            """;
        _repository.Project("A.Tests", [Broken, .. Repetitions(1)]);

        ScriptResult result = _repository.Test();

        Assert.Equal("6 passed, 1 failed", result.LastLine);
        Assert.Contains("Node 1 changed its vote.", result.Output);
    }

    [Fact]
    public void A_project_without_tests_fails_the_run()
    {
        _repository.Project("A.Tests", Run(0), Run(0));
        _repository.Project("B.Tests", Run(3));

        Assert.Equal("3 passed, 1 failed", _repository.Test().LastLine);
    }
}
