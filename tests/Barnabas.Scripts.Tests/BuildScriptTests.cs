using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary>How the scripts of <c>bin/</c> build the executable: plain at first, and ahead of time in the background.</summary>
public sealed class BuildScriptTests
{
    [Fact]
    public async Task The_first_start_shows_progress_and_does_not_wait_for_the_compilation_ahead_of_time()
    {
        await using ScriptedClone clone = new();
        clone.Hold("compiled");

        // The build in the background must not keep the caller's pipe open under any descriptor.
        CommandResult first = await clone.RunAsync("bin/barnabas 3>&1");

        Assert.Equal("plain one", first.Output);
        Assert.Matches(@"\d s  Barnabas\.Protocol\n", first.Errors);
        await clone.UntilPublishesAsync("plain", "compiled");
        Assert.Equal(new CommandResult(0, "plain one", ""), await clone.RunAsync("bin/barnabas"));

        clone.Release("compiled");
        await clone.UntilBuiltAsAsync("compiled");
        Assert.Equal(new CommandResult(0, "compiled one", ""), await clone.RunAsync("bin/barnabas"));
        Assert.Equal(["plain", "compiled"], clone.Publishes);
        await clone.UntilCompilerServersHaveExitedAsync();
    }

    [Fact]
    public async Task A_stop_needs_no_new_build_unless_the_last_one_lacks_the_command()
    {
        await using ScriptedClone clone = new();
        await clone.RunAsync("bin/build.sh");

        // The scripted executable prints its source, also as its help.
        clone.Edit("  stop <config>");
        Assert.EndsWith("stop <config>", (await clone.RunAsync("bin/kafka-server-stop.sh")).Output);
        await clone.UntilBuiltAsAsync("compiled");
        clone.Edit("three");
        clone.Fail("plain");
        Assert.EndsWith("stop <config>", (await clone.RunAsync("bin/kafka-server-stop.sh")).Output);
    }

    [Theory]
    [InlineData("flock")]
    [InlineData("perl")]
    public async Task Scripts_that_start_together_build_once(string locker)
    {
        await using ScriptedClone clone = new(locker);
        clone.Hold("plain");
        clone.Hold("compiled");
        Process first = clone.Start("bin/barnabas");
        await clone.UntilPublishesAsync("plain");
        Process second = clone.Start("bin/barnabas");
        Assert.StartsWith("Waiting for another build", await second.StandardError.ReadLineAsync());

        clone.Release("plain");

        Assert.Equal("plain one", (await ScriptedClone.FinishAsync(first)).Output);
        Assert.Equal("plain one", (await ScriptedClone.FinishAsync(second)).Output);
        await clone.UntilPublishesAsync("plain", "compiled");
    }

    [Fact]
    public async Task A_running_broker_keeps_its_files_while_unused_builds_are_removed()
    {
        await using ScriptedClone clone = new();
        Process broker = clone.Start("bin/barnabas lazily");
        Assert.Equal("started", await broker.StandardOutput.ReadLineAsync());
        await clone.UntilBuiltAsAsync("compiled");
        clone.Edit("two");
        await clone.RunAsync("bin/build.sh");
        Assert.Equal(3, clone.Builds.Length);
        foreach (string build in clone.Builds)
        {
            Directory.SetLastWriteTimeUtc(build, Directory.GetLastWriteTimeUtc(build).AddHours(-1));
        }

        clone.Edit("three");
        await clone.RunAsync("bin/build.sh");

        // The second one was current until just now, so a script may be about to start it.
        Assert.Equal(["compiled three\n", "compiled two\n", "plain one\n"], clone.Builds.Select(build => File.ReadAllText(Path.Combine(build, "assembly"))).Order());
        await broker.StandardInput.WriteLineAsync();
        Assert.Equal("plain one", (await ScriptedClone.FinishAsync(broker)).Output);
    }

    [Fact]
    public async Task A_change_of_the_sources_cancels_the_compilation_in_the_background()
    {
        await using ScriptedClone clone = new();
        clone.Hold("compiled");
        await clone.RunAsync("bin/barnabas");
        await clone.UntilPublishesAsync("plain", "compiled");

        clone.Edit("two");

        Assert.Equal("plain two", (await clone.RunAsync("bin/barnabas")).Output);
        clone.Release("compiled");
        await clone.UntilBuiltAsAsync("compiled");
        Assert.Equal("compiled two", (await clone.RunAsync("bin/barnabas")).Output);
        await clone.UntilCompilerServersHaveExitedAsync();
    }

    [Fact]
    public async Task A_source_that_is_saved_during_a_build_is_compiled_by_the_next_one()
    {
        await using ScriptedClone clone = new();
        clone.Hold("plain");
        clone.Hold("compiled");
        Process first = clone.Start("bin/barnabas");
        await clone.UntilPublishesAsync("plain");

        clone.Edit("two");
        clone.Release("plain");

        Assert.Equal("plain one", (await ScriptedClone.FinishAsync(first)).Output);
        Assert.Equal("plain two", (await clone.RunAsync("bin/barnabas")).Output);
    }

    [Theory]
    [InlineData("INT")]
    [InlineData("TERM")]
    [InlineData("HUP")]
    public async Task An_interrupted_build_leaves_neither_processes_nor_half_written_files(string signal)
    {
        await using ScriptedClone clone = new();
        clone.Hold("plain");
        clone.Hold("compiled");
        // In a process group of its own, and without the ignored signals that a test run in the background inherits.
        Process first = clone.Start("""exec perl -e '$SIG{INT} = $SIG{HUP} = "DEFAULT"; setpgrp; exec "bin/barnabas"'""");
        await clone.UntilPublishesAsync("plain");

        await clone.RunAsync($"kill -{signal} -- -{first.Id}");

        Assert.NotEqual(0, (await ScriptedClone.FinishAsync(first)).ExitCode);
        await clone.UntilCompilerServersHaveExitedAsync();
        clone.Release("plain");
        Assert.Equal("plain one", (await clone.RunAsync("bin/barnabas")).Output);
    }

    [Fact]
    public async Task A_compilation_that_never_finished_is_resumed_by_the_next_script()
    {
        await using ScriptedClone clone = new();
        await clone.RunAsync("bin/build.sh --plain");

        Assert.Equal("plain one", (await clone.RunAsync("bin/barnabas")).Output);

        await clone.UntilBuiltAsAsync("compiled");
    }

    [Fact]
    public async Task A_failed_build_shows_the_errors_and_does_not_run_the_previous_one()
    {
        await using ScriptedClone clone = new();
        await clone.RunAsync("bin/build.sh");
        clone.Edit("two");
        clone.Fail("plain");

        CommandResult result = await clone.RunAsync("bin/barnabas");

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.Contains("error CS0000: no plain build", result.Errors);
    }

    [Fact]
    public async Task If_compiling_ahead_of_time_fails_the_plain_build_stays_and_only_an_explicit_build_retries()
    {
        await using ScriptedClone clone = new();
        clone.Fail("compiled");
        await clone.RunAsync("bin/barnabas");
        await clone.UntilBuiltAsAsync("uncompilable");

        Assert.Equal(new CommandResult(0, "plain one", ""), await clone.RunAsync("bin/barnabas"));
        CommandResult explicitly = await clone.RunAsync("bin/build.sh");

        Assert.Contains("The build ahead of time (ReadyToRun) failed", explicitly.Errors);
        Assert.Equal("plain one\n", File.ReadAllText(Path.Combine(explicitly.Output, "assembly")));
        Assert.Equal(["plain", "compiled", "compiled", "plain"], clone.Publishes);
    }

    [Fact]
    public async Task Installing_waits_for_the_compilation_in_the_background()
    {
        await using ScriptedClone clone = new();
        clone.Hold("compiled");
        await clone.RunAsync("bin/barnabas");
        await clone.UntilPublishesAsync("plain", "compiled");
        Process install = clone.Start("packaging/install.sh installed");
        Assert.StartsWith("Waiting for another build", await install.StandardError.ReadLineAsync());

        clone.Release("compiled");

        Assert.Equal(0, (await ScriptedClone.FinishAsync(install)).ExitCode);
        Assert.Equal(Repository.Read("packaging/NOTICE"), await File.ReadAllTextAsync(clone.PathOf("installed/NOTICE")));
        Assert.Equal(new CommandResult(0, "compiled one", ""), await clone.RunAsync("installed/bin/barnabas"));
        Assert.Equal("compiled one", (await clone.RunAsync("artifacts/server/barnabas")).Output);
        Assert.Equal(["plain", "compiled"], clone.Publishes);
    }
}
