using static Barnabas.Scripts.Tests.RunnerOutput;

namespace Barnabas.Scripts.Tests;

/// <summary>In CI, green means that the tests ran.</summary>
public sealed class SkipTests : IDisposable
{
    private readonly ScriptedRepository _repository = new();

    public SkipTests() => _repository.Project("A.Tests", Skipping(3, ("A.T.Mixes(kind: \"a b\")", "Runs with --storm."), ("A.T.Listens", "No IPv6 on this machine.")));

    public void Dispose() => _repository.Dispose();

    [Fact]
    public void Outside_CI_a_skip_is_only_reported()
    {
        ScriptResult result = _repository.Test();

        Assert.Equal((0, "3 passed, 0 failed, 2 skipped"), (result.ExitCode, result.LastLine));
        Assert.Contains("skipped: No IPv6 on this machine.", result.Output);
    }

    [Fact]
    public void The_first_tier_may_skip_in_CI_too() => Assert.Equal(0, _repository.Test(isCi: true).ExitCode);

    [Fact]
    public void Listed_skips_pass()
    {
        _repository.AllowSkips("A.T.Mixes: Runs with --storm.", "A.T.Listens: No IPv6");

        Assert.Equal(0, _repository.Test("--all", isCi: true).ExitCode);
    }

    [Theory]
    [InlineData("A.T.Other: No IPv6")]
    [InlineData("A.T.Listens: There is no Java")]
    public void A_skip_of_another_test_or_for_another_reason_fails_the_run(string listed)
    {
        _repository.AllowSkips("A.T.Mixes: Runs with --storm.", listed);

        ScriptResult result = _repository.Test("--all", isCi: true);

        Assert.Equal((1, "3 passed, 1 failed, 2 skipped"), (result.ExitCode, result.LastLine));
        Assert.Contains("    A.T.Listens: No IPv6 on this machine.\n", result.Output);
    }
}
