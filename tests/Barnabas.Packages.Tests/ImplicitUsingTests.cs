namespace Barnabas.Packages.Tests;

public sealed class ImplicitUsingTests(PackedPackages packages)
{
    [Fact]
    public async Task Code_needs_no_usings_unless_they_are_turned_off()
    {
        Assert.True(File.Exists(await packages.MakeAsync("WithoutUsings", "build") + ".dll"));

        foreach (string property in new[] { "BarnabasImplicitUsings", "ImplicitUsings" })
        {
            var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => packages.MakeAsync("WithoutUsings", "build", $"-p:{property}=disable"));
            Assert.Contains("'TopicPartition' could not be found", failure.Message);
        }
    }

    [Fact]
    public async Task Project_that_uses_the_same_names_for_other_types_still_compiles_without_warnings() =>
        Assert.True(File.Exists(await packages.MakeAsync("SameNames", "build") + ".dll"));

    [Fact]
    public async Task Project_that_checks_its_usings_compiles_whether_or_not_they_are_errors()
    {
        Assert.True(File.Exists(await packages.MakeAsync("Strict", "build") + ".dll"));
        Assert.True(File.Exists(await packages.MakeAsync("Strict", "build", "-p:TreatWarningsAsErrors=false") + ".dll"));
    }
}
