namespace Barnabas.Scripts.Tests;

/// <summary>The real SDK with our scripts and build files, on a machine that is set up like a company's laptop.</summary>
public sealed class LaptopTests
{
    [Fact]
    public async Task The_first_command_builds_once_and_runs()
    {
        using var laptop = new Laptop();

        CommandResult first = await laptop.RunAsync("bash bin/barnabas");
        await laptop.UntilBuildHasEndedAsync();

        Assert.True(first.ExitCode == 0, first.Errors);
        Assert.Equal($"DOTNET_ROOT={laptop.DotNetRoot}", first.Output);
        Assert.Equal(first with { Errors = "" }, await laptop.RunAsync("bash bin/barnabas"));
    }

    [Fact]
    public async Task Warnings_fail_only_a_build_that_checks_our_work()
    {
        using var laptop = new Laptop();
        const string Build = "dotnet build Laptop.slnx";

        CommandResult ofUser = await laptop.RunAsync(Build);
        CommandResult withoutAudit = await laptop.RunAsync($"BARNABAS_STRICT=1 {Build} -p:NuGetAudit=false");
        CommandResult analyzing = await laptop.RunAsync($"{Build} -p:Analyze=true");

        Assert.True(ofUser.ExitCode == 0, ofUser.Output);
        Assert.Contains("warning NU1900", ofUser.Output);
        Assert.Contains("warning CS1030", ofUser.Output);
        Assert.Contains("error CS1030", withoutAudit.Output);
        Assert.Contains("error NU1900", analyzing.Output);
    }
}
