using System.Text;
using Barnabas.Tools.Presenting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Running;

/// <summary>
/// A tool's environment: its streams, whether they are a terminal, the clock and a random source. Created for one run, which flushes <see
/// cref="Out"/> at its end.
/// </summary>
internal sealed class ToolContext
{
    public ToolContext(Stream input, Stream output, TextWriter error)
    {
        Input = input;
        Output = output;
        Screen = new StreamWriter(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), 4096, leaveOpen: true) { NewLine = "\n" };
        Out = new PrintableWriter(Screen);
        Error = new PrintableWriter(error);
        Logging = new StandardErrorLogging(Error);
    }

    public Stream Input { get; }

    /// <summary>Standard output for bytes. Flush <see cref="Out"/> first if text was written.</summary>
    public Stream Output { get; }

    /// <summary>Standard output for text. Like <see cref="Error"/>, it escapes control characters.</summary>
    public TextWriter Out { get; }

    /// <summary>The writer below <see cref="Out"/>, for colours and the cursor. Text must be escaped before it is laid out.</summary>
    public TextWriter Screen { get; }

    /// <summary>Standard output for keys and values that the user has asked for. They reach a pipe or a file unchanged.</summary>
    public TextWriter Data => IsTerminal ? Out : Screen;

    public TextWriter Error { get; }

    /// <summary>Sends the client's warnings and errors to standard error.</summary>
    public ILoggerFactory Logging { get; }

    /// <summary>Whether a person reads <see cref="Out"/>, so that tables, colours and progress are appropriate.</summary>
    public bool IsTerminal { get; init; }

    /// <summary>Whether a person types into <see cref="Input"/>.</summary>
    public bool IsInputTerminal { get; init; }

    /// <summary>The current number of columns and lines of the terminal.</summary>
    public Func<(int Width, int Height)> Size { get; init; } = static () => (80, 24);

    /// <summary>Registers a function that is called with each key pressed from then on, without echo. Null if there is no keyboard.</summary>
    public Action<Action<char>>? OnKey { get; init; }

    /// <summary>Reads an environment variable.</summary>
    public Func<string, string?> Variables { get; init; } = static _ => null;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public Random Random { get; init; } = new(0);

    /// <summary>The form of results if the user does not choose one.</summary>
    public OutputForm DefaultForm => IsTerminal ? OutputForm.Table : OutputForm.Plain;

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
