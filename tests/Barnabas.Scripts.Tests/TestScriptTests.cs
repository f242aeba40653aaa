using static Barnabas.Scripts.Tests.RunnerOutput;

namespace Barnabas.Scripts.Tests;

/// <summary>What <c>test.sh</c> makes of failures. The test projects are played by scripts, so a run takes a second.</summary>
public sealed class TestScriptTests : IDisposable
{
    private readonly ScriptedRepository _repository = new();

    public void Dispose() => _repository.Dispose();

    [Fact]
    public void A_test_that_passes_when_run_again_alone_is_flaky_and_counts_as_passed()
    {
        _repository.Project("A.Tests", Run(passed: 4, failed: "A.Groups.JoinTests.Joins"), Run(passed: 1));
        _repository.Project("B.Tests", Run(passed: 2));

        ScriptResult result = _repository.Test();

        Assert.Equal("7 passed, 0 failed", result.LastLine);
        Assert.Equal(0, result.ExitCode);
        Assert.Equal(["FLAKY   A.Groups.JoinTests.Joins"], result.Flaky);
        Assert.Equal(["", "-method A.Groups.JoinTests.Joins"], _repository.RunsOf("A.Tests"));
        Assert.Equal([""], _repository.RunsOf("B.Tests"));
    }

    [Fact]
    public void A_test_that_fails_again_fails_the_run()
    {
        _repository.Project("A.Tests", Run(4, "A.JoinTests.Joins"), Run(0, "A.JoinTests.Joins"));

        ScriptResult result = _repository.Test();

        Assert.Equal("4 passed, 1 failed", result.LastLine);
        Assert.Equal(1, result.ExitCode);
        Assert.Empty(result.Flaky);
    }

    [Fact]
    public void The_rows_of_a_theory_run_again_together()
    {
        _repository.Project("A.Tests", Run(3, "A.T.Reads(text: \"a b (c) [FAIL]\", count: 1)", "A.T.Reads(text: \"d\", count: 2)", "A.T+Inner.Generic<System.Int32>(x: 1)"), Run(5), Run(1));

        ScriptResult result = _repository.Test();

        Assert.Equal("6 passed, 0 failed", result.LastLine);
        Assert.Equal(["", "-method A.T+Inner.Generic", "-method A.T.Reads"], _repository.RunsOf("A.Tests"));
    }

    [Fact]
    public void A_real_break_costs_three_more_runs()
    {
        string[] failures = [.. Enumerable.Range(10, 40).Select(number => $"A.T.Test{number}")];
        _repository.Project("A.Tests", Run(1, failures), Run(0, "A.T.Test10"), Run(1), Run(0, "A.T.Test12"), Run(0, "A.T.Test13"));

        ScriptResult result = _repository.Test();

        Assert.Equal("2 passed, 39 failed", result.LastLine);
        Assert.Equal(5, _repository.RunsOf("A.Tests").Count);
        Assert.Contains("not run again: the other 36", result.Output);
    }

    [Theory]
    [InlineData("Unhandled exception. System.InvalidOperationException: too bad\nexit 134")]
    [InlineData("   A.Tests  Total: 5, Errors: 1, Failed: 0, Skipped: 0, Not Run: 0, Time: 1.6s\nexit 1")]
    [InlineData("   A.Tests  Total: 5, Errors: 0, Failed: 0, Skipped: 0, Not Run: 0, Time: 1.6s\nexit 139")]
    [InlineData("    A.T.Reads [FAIL]\nexit 134")]
    [InlineData("wait")]
    public void A_project_that_ends_badly_runs_again_as_a_whole(string end)
    {
        _repository.Project("A.Tests", end, Run(6));

        ScriptResult result = _repository.Test(seconds: end == "wait" ? 2 : 900);

        Assert.Equal("6 passed, 0 failed", result.LastLine);
        Assert.Equal(["", ""], _repository.RunsOf("A.Tests"));
        Assert.StartsWith("FLAKY   A.Tests: ", Assert.Single(result.Flaky));
    }

    [Fact]
    public void A_broken_invariant_fails_the_run_even_if_the_second_run_passes()
    {
        const string Broken = """
              ---- An invariant was broken: Node 1 changed its vote.
               A.Tests  Total: 6, Errors: 1, Failed: 0, Skipped: 0, Not Run: 0, Time: 1.6s
            exit 1
            """;
        _repository.Project("A.Tests", Broken, Run(6));

        ScriptResult result = _repository.Test();

        Assert.Equal("6 passed, 1 failed", result.LastLine);
        Assert.Contains("Node 1 changed its vote.", result.Output);
    }

    [Fact]
    public void A_project_that_ends_badly_twice_fails_the_run()
    {
        _repository.Project("A.Tests", "exit 134", "exit 134");
        _repository.Project("B.Tests", Run(3));

        ScriptResult result = _repository.Test();

        Assert.Equal("3 passed, 1 failed", result.LastLine);
        Assert.Empty(result.Flaky);
        Assert.Equal(2, _repository.RunsOf("A.Tests").Count);
    }

    [Fact]
    public void A_test_that_fails_in_the_second_run_of_a_project_has_its_own_second_run()
    {
        _repository.Project("A.Tests", "exit 134", Run(5, "A.T.Reads"), Run(1));

        ScriptResult result = _repository.Test();

        Assert.Equal("6 passed, 0 failed", result.LastLine);
        Assert.Equal(["", "", "-method A.T.Reads"], _repository.RunsOf("A.Tests"));
        Assert.Equal(2, result.Flaky.Count);
    }

    [Fact]
    public void A_project_without_tests_fails_the_run()
    {
        _repository.Project("A.Tests", Run(0), Run(0));
        _repository.Project("B.Tests", Run(3));

        Assert.Equal("3 passed, 1 failed", _repository.Test().LastLine);
    }
}
