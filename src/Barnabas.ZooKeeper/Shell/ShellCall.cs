using System.Globalization;
using System.Text;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Shell;

/// <summary>One run of a command: its flags and operands, the session, and the output. Every failure is a <see cref="ShellException"/>.</summary>
internal sealed class ShellCall
{
    private readonly Dictionary<string, string> _flags = [];
    private readonly List<string> _operands = [];

    public ShellCall(ShellCommand command, IEnumerable<string> arguments)
    {
        Command = command;
        var words = new Queue<string>(arguments);
        while (words.TryDequeue(out string? word) && word != "--")
        {
            if (word is ['-', _, ..])
            {
                TakeFlags(word, words);
            }
            else
            {
                _operands.Add(word);
            }
        }

        _operands.AddRange(words);
        if (_operands.Count < command.Operands)
        {
            throw new ShellException(command.Usage);
        }
    }

    public ShellCommand Command { get; }

    public required ZooKeeperClient Client { get; init; }

    public required TextWriter Out { get; init; }

    public required TextWriter Data { get; init; }

    public required TextWriter Error { get; init; }

    public string Path => _operands[0];

    public int Version => Number("v", "an int") is not { } version ? Operation.AnyVersion
        : version == (int)version ? (int)version
        : throw new ShellException("-v argument must be an int value");

    public string? this[int operand] => _operands.ElementAtOrDefault(operand);

    public string? this[string flag] => _flags.GetValueOrDefault(flag);

    public bool Has(string flag) => _flags.ContainsKey(flag);

    public byte[]? Bytes(int operand) => this[operand] is { } text ? Encoding.UTF8.GetBytes(text) : null;

    public long? Number(string flag, string kind = "a long") => this[flag] is not { } text ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number
        : throw new ShellException($"-{flag} argument must be {kind} value");

    /// <summary>Fails on every error except the tolerated one.</summary>
    public async Task<Reply> SendAsync(Operation operation, KeeperError tolerated = KeeperError.Ok)
    {
        Reply reply = await (operation.PathError is { } error ? throw new ShellException(error) : Client.SendAsync(operation)).ConfigureAwait(false);
        string cause = reply.Error is KeeperError.ConnectionLoss or KeeperError.AuthFailed && Client.LastFailure is { } failure ? Error.NewLine + failure : "";
        return reply.IsOk || reply.Error == tolerated ? reply : throw new ShellException(ShellText.Of(reply.Error, operation.Path) + cause);
    }

    /// <summary>Prints some lines, and then the stat if <c>-s</c> asks for it.</summary>
    public void Print(Reply reply, params IEnumerable<string> lines)
    {
        foreach (string line in Has("s") ? lines.Concat(ShellText.Of(reply.Stat)) : lines)
        {
            Out.WriteLine(line);
        }
    }

    /// <summary>Parses a flag, or several letters in one word. A value is the rest of the word, or the next word.</summary>
    private void TakeFlags(string word, Queue<string> words)
    {
        string[] known = Command.Flags.Split(' ');
        for (string rest = word[1..]; rest.Length > 0;)
        {
            string flag = known.Contains(rest + ":") ? rest : rest[..1];
            rest = rest[flag.Length..];
            if (known.Contains(flag + ":"))
            {
                _flags[flag] = rest.Length > 0 ? rest.TrimStart('=') : words.Count > 0 ? words.Dequeue() : throw new ShellException($"Missing argument for option: {flag}");
                return;
            }

            _flags[flag] = known.Contains(flag) ? "" : throw new ShellException($"Unrecognized option: {word}");
        }
    }
}
