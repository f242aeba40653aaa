using static Barnabas.Scripts.Tests.RunnerOutput;

namespace Barnabas.Scripts.Tests;

/// <summary>What <c>test.sh</c> builds, installs and runs for each of its flags.</summary>
public sealed class TierTests : IDisposable
{
    private readonly ScriptedRepository _repository = new();

    public TierTests()
    {
        _repository.Project("Tools.Tests", Run(1));
        _repository.Project("Storage.Tests", Run(2));
        _repository.OuterProject("Tools.EndToEnd.Tests", Run(4));
        _repository.OuterProject("Interop.Tests", Run(8));
    }

    public void Dispose() => _repository.Dispose();

    [Theory]
    [InlineData("", 3)]
    [InlineData("Tools", 1)]
    [InlineData("Tools Storage", 3)]
    [InlineData("Interop", 8)]
    [InlineData("--all", 15)]
    [InlineData("--all Tools", 5)]
    [InlineData("Tools --storm", 5)]
    [InlineData("--storm", 15)]
    public void Flags_and_names_select_the_projects(string arguments, int passed) => Assert.Equal($"{passed} passed, 0 failed", _repository.Test(arguments).LastLine);

    [Theory]
    [InlineData("", "all= storm= strict=")]
    [InlineData("--sdk", "all= storm= strict=1")]
    [InlineData("--all", "all=1 storm= strict=1")]
    [InlineData("--storm --all", "all=1 storm=1 strict=1")]
    public void The_tests_learn_their_tier(string arguments, string switches)
    {
        _repository.Test(arguments);

        Assert.Equal(switches, _repository.SwitchesOf("Storage.Tests"));
    }

    [Theory]
    [InlineData("", "-trait- cost=slow", 3)]
    [InlineData("--sdk", "", 19)]
    [InlineData("--all", "", 31)]
    [InlineData("Storage Console", "", 18)]
    public void Only_a_bare_run_leaves_out_costly_tests_and_says_so(string arguments, string filter, int passed)
    {
        _repository.Project("Barnabas.Console.Tests", Run(16));

        ScriptResult result = _repository.Test(arguments);

        Assert.Equal($"{passed} passed, 0 failed", result.LastLine);
        Assert.Equal([filter], _repository.RunsOf("Storage.Tests"));
        Assert.Equal(arguments == "", result.Output.Contains("these projects:\n    Console\n./test.sh --sdk runs them"));
        Assert.Contains("3.0 s  Storage.Tests.T.Reads\n", result.Output);
    }

    [Theory]
    [InlineData("LogTests", "-method *.LogTests.*", null)]
    [InlineData("LogTests.Reads LogTests.Writes", "-method *.LogTests.Reads -method *.LogTests.Writes", null)]
    [InlineData("LogTests Tools", "-method *.LogTests.*", "")]
    [InlineData("LogTests Storage", "", null)]
    public void A_class_or_a_method_runs_alone(string arguments, string ofStorage, string? ofTools)
    {
        _repository.Source("Storage.Tests", "public sealed class LogTests;");
        _repository.Source("Tools.Tests", "public sealed class LogTestsHelper;");

        Assert.Equal(0, _repository.Test(arguments).ExitCode);

        Assert.Equal([ofStorage], _repository.RunsOf("Storage.Tests"));
        Assert.Equal(ofTools, _repository.RunsOf("Tools.Tests").SingleOrDefault());
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("Storage", false)]
    [InlineData("--sdk", true)]
    [InlineData("--sdk Storage", true)]
    [InlineData("--all", true)]
    public void A_run_checks_nullability_and_comments_or_says_that_it_did_not(string arguments, bool isChecked)
    {
        ScriptResult result = _repository.Test(arguments);

        string build = Assert.Single(_repository.Commands, static command => command.StartsWith("dotnet build", StringComparison.Ordinal));
        Assert.Equal(!isChecked, build.Contains("run-nullable-analysis=never"));
        Assert.Equal(!isChecked, build.Contains("GenerateDocumentationFile=false"));
        Assert.Equal(!isChecked, result.Output.Contains("did not check nullability"));
    }

    [Fact]
    public void The_first_tier_only_builds_its_solution()
    {
        _repository.Test("--sdk --install");

        Assert.Collection(
            _repository.Commands,
            static restore => Assert.Equal("dotnet restore Barnabas.slnx", restore),
            static build => Assert.Matches("^dotnet build Barnabas.slnx (?!.*Analyze=true)", build));
    }

    [Fact]
    public void All_analyzes_and_lists_missing_packages_without_installing_them()
    {
        ScriptResult result = _repository.Test("--all");

        Assert.Contains("NOT INSTALLED: absent", result.Output);
        Assert.DoesNotContain(_repository.Commands, static command => command.StartsWith("apt-get", StringComparison.Ordinal));
        Assert.Contains(_repository.Commands, static command => command.StartsWith("dotnet build tests/All.slnx", StringComparison.Ordinal) && command.Contains("-p:Analyze=true"));
        Assert.Contains(_repository.Commands, static command => command.StartsWith("dotnet format", StringComparison.Ordinal));
    }

    [Fact]
    public void Packages_are_installed_on_request()
    {
        _repository.Test("--all --install");

        Assert.Contains(_repository.Commands, static command => command.EndsWith("install absent", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--storm", "")]
    [InlineData("--all --install", "kubernetes-helm seaweedfs nodejs")]
    [InlineData("--storm --install", "kubernetes-helm seaweedfs nodejs kubernetes-server etcd")]
    public void Only_the_storm_installs_the_servers_of_Kubernetes(string arguments, string packages)
    {
        Assert.Contains("NOT INSTALLED: absent-helm", _repository.Test(arguments).Output);

        var installed = _repository.Commands.Where(static command => command.StartsWith("micromamba", StringComparison.Ordinal));
        Assert.Equal(packages, string.Join(' ', installed.Select(static command => command.Split(' ', '=')[^2])));
    }

    [Fact]
    public void A_name_that_no_project_has_fails_the_run()
    {
        ScriptResult result = _repository.Test("Storage Tols");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("No test project has \"Tols\" in its name", result.Output);
        Assert.Empty(_repository.RunsOf("Storage.Tests"));
    }
}
