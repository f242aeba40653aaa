using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Running;

/// <summary>One run of a tool, with its command line and environment.</summary>
internal sealed class Invocation
{
    public Invocation(ParseResult parsed, ToolContext context, Option<string?> output, CancellationToken cancellation)
    {
        Parsed = parsed;
        Context = context;
        Cancellation = cancellation;
        HasChosenForm = parsed.Has(output);
        Results = new Presenter(context, FormOf(parsed.GetValue(output), context));
    }

    public ParseResult Parsed { get; }

    public ToolContext Context { get; }

    public CancellationToken Cancellation { get; }

    public Presenter Results { get; }

    /// <summary>Whether the user has given <c>--output</c>.</summary>
    public bool HasChosenForm { get; }

    /// <summary>The connection of the latest admin client; null before the first.</summary>
    public Connection? Connection { get; private set; }

    public TextWriter Out => Context.Out;

    public T? Get<T>(Option<T> option) => Parsed.GetValue(option);

    public T Get<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    public string[] All(Option<string[]> option) => Parsed.GetValue(option) ?? [];

    public bool Has(Option option) => Parsed.Has(option);

    /// <summary>The value of a required flag.</summary>
    /// <exception cref="UsageException">The flag is missing.</exception>
    public T Require<T>(Option<T?> option)
        where T : class => Get(option) ?? throw Missing(option);

    /// <inheritdoc cref="Require{T}(Option{T})"/>
    public T Require<T>(Option<T?> option)
        where T : struct => Get(option) ?? throw Missing(option);

    /// <exception cref="UsageException">None or several of them were given.</exception>
    public void RequireOneOf(params Option[] options)
    {
        if (options.Count(Has) != 1)
        {
            if (options is [var only])
            {
                throw Missing(only);
            }

            throw new UsageException($"Exactly one of {string.Join(", ", options.Select(static option => option.Name))} is needed.");
        }
    }

    /// <summary>Refuses flags that are meaningless together with another.</summary>
    /// <exception cref="UsageException">One of them was given.</exception>
    public void Refuse(string with, params Option[] options)
    {
        if (options.FirstOrDefault(Has) is { } given)
        {
            throw new UsageException($"{given.Name} cannot be used with {with}.");
        }
    }

    public Task<AdminClient> OpenAdminAsync(Connection connection, bool isNodeFile = false)
    {
        Connection = connection;
        return connection.OpenAdminAsync(Parsed, Context, Cancellation, isNodeFile);
    }

    /// <summary>Like <see cref="OpenAdminAsync"/>, for another client that takes an admin client's options and connects on demand.</summary>
    public Task<T> OpenAsync<T>(Connection connection, Func<AdminOptions, T> create)
        where T : IAsyncDisposable
    {
        Connection = connection;
        return connection.OpenAsync(Parsed, Context, create, static _ => { }, isNodeFile: false, Cancellation);
    }

    /// <summary>Says on standard error what holds after a change, and where: "orders on production keeps 7 days."</summary>
    public void Report(string subject, string result) =>
        Context.Error.WriteLine($"{subject} on {Connection!.NameOf(Parsed)} {result}.");

    private static UsageException Missing(Option option) => new($"{option.Name} is missing{(option.Description is { } what ? $": {char.ToLowerInvariant(what[0])}{what[1..].TrimEnd('.')}." : ".")}");

    private static OutputForm FormOf(string? given, ToolContext context) => given switch
    {
        null => context.DefaultForm,
        "plain" => OutputForm.Plain,
        "table" => OutputForm.Table,
        "json" => OutputForm.Json,
        _ => throw new UsageException($"--output is '{given}'; it is plain, table or json."),
    };
}
