using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Protocol.Tests.Diagnostics;

public sealed class InvariantsTests
{
    [Fact]
    public void Tests_run_with_the_checks() => Assert.True(Invariants.AreChecked);

    [Fact]
    public void A_broken_invariant_names_the_state()
    {
        long end = 7;
        InvariantWatch.AssertBreaks("The end is 7.", () => Invariants.Require(end < 0, $"The end is {end}."));
        InvariantWatch.AssertBreaks("No end.", () => Invariants.Require(end < 0, "No end."));
    }

    [Fact]
    public void An_invariant_that_holds_formats_nothing()
    {
        int formatted = 0;

        Invariants.Require(true, $"{++formatted}");

        Assert.Equal(0, formatted);
    }
}
