using System.Text.RegularExpressions;
using static Barnabas.Scripts.Tests.RunnerOutput;

namespace Barnabas.Scripts.Tests;

/// <summary>What <c>test.sh --storm=NAME</c> builds, installs, runs and reports.</summary>
public sealed class StormPartTests : IDisposable
{
    private const string Broker = "Barnabas.Broker.Tests";
    private const string Interop = "Barnabas.Interop.Tests";
    private const string Kubernetes = "Barnabas.Kubernetes.Tests";

    private readonly ScriptedRepository _repository = new();

    public void Dispose() => _repository.Dispose();

    [Fact]
    public void The_real_parts_run_every_test_once()
    {
        string[] parts = _repository.Test("--help").Output.Split("The parts of the storm:")[1]
            .Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
        string[] projects = [.. Regex.Matches(Repository.Read("tests/All.slnx"), @"([\w.]+\.Tests)\.csproj").Select(static match => match.Groups[1].Value)];
        foreach (string project in projects)
        {
            _repository.Project(project, [.. parts.Select(static _ => Run(1))]);
        }

        Assert.Equal(0, _repository.Test($"--storm={string.Join(',', parts)}").ExitCode);

        Assert.Contains(Interop, projects);
        Assert.All(projects, project =>
        {
            Filter[] filters = [.. _repository.RunsOf(project).Select(static arguments => new Filter(arguments))];
            string[] tests = [.. MethodsOf(project), "A.FutureTests.Is_named_by_no_part"];
            Assert.All(tests, test => Assert.Single(filters, filter => filter.Selects(test)));

            // A pattern that a rename has left behind would move its tests to a part that has no time for them.
            Assert.All(filters, filter => Assert.All(
                filter.Included,
                pattern => Assert.Contains(tests, test => Filter.Matches(pattern, test) && filter.Selects(test))));
        });
    }

    [Theory]
    [InlineData("first", "-method *.A.* -method *.B.*", null)]
    [InlineData("second", "-method- *.A.* -method- *.B.* -method *.C.*", "")]
    [InlineData("rest", "-method- *.A.* -method- *.B.* -method- *.C.*", null)]
    public void A_part_leaves_out_what_earlier_parts_have(string part, string ofInterop, string? ofBroker)
    {
        AddProjects();

        Assert.Equal(0, _repository.Test($"--storm={part}").ExitCode);

        Assert.Equal([ofInterop], _repository.RunsOf(Interop));
        Assert.Equal(ofBroker, _repository.RunsOf(Broker).SingleOrDefault());
        Assert.Equal("all=1 storm=1 strict=1", _repository.SwitchesOf(Interop));
    }

    [Theory]
    [InlineData("first", Interop, "seaweedfs nodejs")]
    [InlineData("chart", Kubernetes, "kubernetes-helm kubernetes-server etcd")]
    public void A_part_builds_and_installs_only_for_its_projects(string part, string project, string packages)
    {
        AddProjects();

        ScriptResult result = _repository.Test($"--storm={part} --install");

        var installed = _repository.Commands.Where(static command => command.StartsWith("micromamba", StringComparison.Ordinal));
        Assert.Equal(packages, string.Join(' ', installed.Select(static command => command.Split(' ', '=')[^2])));
        Assert.Contains($"building {project}\n", result.Output);
        Assert.DoesNotContain(_repository.Commands, static command => command.Contains("Analyze=true") || command.Contains("dotnet format"));
    }

    [Fact]
    public void Several_parts_share_a_build_and_a_failed_one_stops_no_other()
    {
        _repository.Project(Broker, "exit 134", Run(2));
        _repository.OuterProject(Interop, Run(3));

        ScriptResult result = _repository.Test("--storm=simulations,clients,rest");

        Assert.Equal(1, result.ExitCode);
        Assert.Single(_repository.Commands, static command => command.StartsWith("dotnet build ", StringComparison.Ordinal));
        Assert.Contains($"building {Interop} {Broker}\n", result.Output);
        Assert.Contains("\n3 passed, 0 failed\nThe part clients skipped nothing.\n", result.Output);
        Assert.Contains("\n2 passed, 0 failed\nThe part rest skipped nothing.\n", result.Output);
        Assert.Matches(@"\nFAILED  simulations \(\d+ s\)\nok      clients \(\d+ s\)\nok      rest \(\d+ s\)\n$", result.Output);
    }

    [Fact]
    public void A_part_of_the_first_tier_needs_no_programs()
    {
        _repository.Project(Broker, Run(1));

        ScriptResult result = _repository.Test("--storm=simulations");

        Assert.EndsWith("\n1 passed, 0 failed\nThe part simulations skipped nothing.\n", result.Output);
        Assert.DoesNotContain("NOT INSTALLED", result.Output);
    }

    [Fact]
    public void The_last_line_says_what_was_skipped_and_why()
    {
        var withoutJava = Enumerable.Range(1, 5).Select(static number => ($"A.B.T.Joins{number}(x: 1.5)", "No Java: install it."));
        _repository.Project(Broker, Skipping(3, [("A.B.T.Listens", "No IPv6."), .. withoutJava]));

        Assert.Equal(
            "The part simulations skipped T.Listens (No IPv6.); T.Joins1, T.Joins2, T.Joins3 and 2 more (No Java: install it.)",
            _repository.Test("--storm=simulations").LastLine);
    }

    [Fact]
    public void A_crash_fails_the_part_and_is_named_in_the_last_line()
    {
        _repository.Project(Broker, "exit 134");

        ScriptResult result = _repository.Test("--storm=simulations");

        Assert.Equal(1, result.ExitCode);
        Assert.Equal($"The part simulations skipped {Broker} (Its run did not finish.)", result.LastLine);
    }

    [Theory]
    [InlineData("--storm=firs")]
    [InlineData("--storm=")]
    [InlineData("--storm=first,")]
    [InlineData("--storm=first,second,first")]
    [InlineData("--storm=first Interop")]
    public void A_wrong_choice_runs_nothing(string arguments)
    {
        AddProjects();

        Assert.Equal(2, _repository.Test(arguments).ExitCode);
        Assert.Empty(_repository.RunsOf(Interop));
    }

    private void AddProjects()
    {
        _repository.Project(Broker, Run(1));
        _repository.OuterProject(Interop, Run(1));
        _repository.OuterProject(Kubernetes, Run(1));
        _repository.StormParts("""
            # Interop *.Z.*
            first
                Interop *.A.* *.B.*
            second
                Interop *.C.*
                Broker
            chart
                Kubernetes
            """);
    }

    /// <summary>From the sources, because a run of this project alone builds no other.</summary>
    private static IEnumerable<string> MethodsOf(string project) =>
        from path in Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests", project), "*Tests.cs", SearchOption.AllDirectories)
        let source = File.ReadAllText(path)
        let space = Regex.Match(source, @"(?m)^namespace ([\w.]+);").Groups[1].Value
        from method in Regex.Matches(source, @"public (?:async )?(?:Task|void) (\w+)\(")
        select $"{space}.{Path.GetFileNameWithoutExtension(path)}.{method.Groups[1].Value}";

    /// <summary>Selects tests as the arguments <c>-method</c> and <c>-method-</c> of xUnit's runner do.</summary>
    private sealed class Filter(string arguments)
    {
        private readonly string[] _excluded = PatternsOf(arguments, "-method-");

        public string[] Included { get; } = PatternsOf(arguments, "-method");

        public static bool Matches(string pattern, string test) => pattern switch
        {
            ['*', .. var middle, '*'] => test.Contains(middle, StringComparison.OrdinalIgnoreCase),
            ['*', .. var end] => test.EndsWith(end, StringComparison.OrdinalIgnoreCase),
            [.. var start, '*'] => test.StartsWith(start, StringComparison.OrdinalIgnoreCase),
            _ => test.Equals(pattern, StringComparison.OrdinalIgnoreCase),
        };

        public bool Selects(string test) =>
            (Included is [] || Included.Any(pattern => Matches(pattern, test))) && !_excluded.Any(pattern => Matches(pattern, test));

        private static string[] PatternsOf(string words, string flag) =>
            [.. words.Split(' ').Chunk(2).Where(pair => pair[0] == flag).Select(static pair => pair[1])];
    }
}
