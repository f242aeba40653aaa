using System.CommandLine;
using System.CommandLine.Parsing;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Running;

/// <summary>One of the tools, with its flags as properties. Created for one run.</summary>
internal abstract class Tool
{
    /// <summary>The name on the command line, such as <c>topics</c>.</summary>
    internal abstract string Name { get; }

    /// <summary>A one-sentence description.</summary>
    internal abstract string Summary { get; }

    /// <summary>Example arguments, one line each.</summary>
    internal abstract string[] Examples { get; }

    /// <summary>The flags. If the tool has <see cref="Subtools"/>, they may come before or after the subtool's name.</summary>
    internal abstract IEnumerable<Option> Options { get; }

    internal virtual IEnumerable<Argument> Arguments => [];

    /// <summary>Commands within this tool.</summary>
    internal virtual IEnumerable<Tool> Subtools => [];

    /// <summary>Commands within this tool that share none of its flags.</summary>
    internal virtual IEnumerable<Tool> Verbs => [];

    /// <summary>The flags of a subtool's parent that it refuses, and that its help therefore leaves out.</summary>
    internal virtual IEnumerable<Option> RefusedOptions => [];

    private Option<string?> Output { get; } = OutputFlag();

    private Option<bool> Version { get; } = Flags.Switch("--version", "Prints this tool's version, and the Kafka version that it corresponds to.");

    /// <summary>Runs the tool.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="UsageException">The flags are incompatible.</exception>
    /// <exception cref="ToolException">The tool cannot do what it was asked to.</exception>
    /// <exception cref="Client.Errors.KafkaException">The cluster refuses the request.</exception>
    internal abstract Task<int> RunAsync(Invocation run);

    /// <summary>The ACLs that the command needs, such as "Write on the topic orders", for the error if they are missing.</summary>
    internal virtual string? RightsOf(Invocation run) => null;

    internal Command ToCommand(ToolContext context, string path = "barnabas")
    {
        string called = $"{path} {Name}";
        string examples = string.Concat(Examples.Select(example => $"\n  {called} {example}".TrimEnd()));
        var command = new Command(Name, $"{Summary}\n\nExample:{examples}");
        Tool[] subtools = [.. Subtools];
        foreach (var argument in Arguments)
        {
            command.Add(argument);
        }

        foreach (var option in (IEnumerable<Option>)[.. Options, Output, Version])
        {
            option.Recursive = subtools.Length > 0;
            (option as ProfileFlag)?.Variables = context.Variables;
            command.Add(option);
        }

        foreach (var subtool in subtools)
        {
            command.Add(subtool.ToSubcommand(this, context, called));
        }

        foreach (var verb in Verbs)
        {
            command.Add(verb.ToCommand(context, called));
        }

        command.SetAction((parsed, cancellation) => InvokeAsync(this, parsed, context, cancellation));
        return command;
    }

    private protected UsageException NoVerb() => new($"Specify a command: {string.Join(", ", Verbs.Select(static verb => verb.Name))}.");

    private static Option<string?> OutputFlag()
    {
        var flag = Flags.Text("--output", "form", "The output format: plain (Kafka's text), table or json (default: table on a terminal, otherwise plain).");
        flag.CompletionSources.Add("plain", "table", "json");
        return flag;
    }

    private Command ToSubcommand(Tool parent, ToolContext context, string path)
    {
        string examples = string.Concat(Examples.Select(example => $"\n  {path} {Name} {example}".TrimEnd()));
        var command = new Subcommand(Name, $"{Summary}\n\nExample:{examples}", RefusedOptions);
        foreach (var argument in Arguments)
        {
            command.Add(argument);
        }

        foreach (var option in Options)
        {
            command.Add(option);
        }

        command.SetAction((parsed, cancellation) => InvokeAsync(parent, parsed, context, cancellation));
        return command;
    }

    private Task<int> InvokeAsync(Tool flags, ParseResult parsed, ToolContext context, CancellationToken cancellation)
    {
        if (parsed.GetValue(flags.Version))
        {
            context.Out.WriteLine($"{ToolVersion.Kafka} (Barnabas {ToolVersion.Own})");
            return Task.FromResult(0);
        }

        if (parsed.Tokens.Count == 1 && Verbs.Any())
        {
            throw NoVerb();
        }

        // An address before a verb would be ignored, and the verb would act on another cluster.
        if ((parsed.CommandResult.Parent as CommandResult)?.Children.OfType<OptionResult>()
            .FirstOrDefault(static flag => flag is { Implicit: false, Option.Recursive: false }) is { } early)
        {
            throw new UsageException($"{early.Option.Name} cannot come before {Name}: write the flags after it.");
        }

        return RunExplainingAsync(new Invocation(parsed, context, flags.Output, cancellation));
    }

    private async Task<int> RunExplainingAsync(Invocation run)
    {
        try
        {
            return await RunAsync(run).ConfigureAwait(false);
        }
        catch (Exception e) when (AccessFailure.Explain(this, run, e) is { } explained)
        {
            throw explained;
        }
    }

    internal sealed class Subcommand(string name, string description, IEnumerable<Option> refused) : Command(name, description)
    {
        public void HideRefusedOptions()
        {
            foreach (Option option in refused)
            {
                option.Hidden = true;
            }
        }
    }
}
