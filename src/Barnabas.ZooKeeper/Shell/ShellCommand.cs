namespace Barnabas.ZooKeeper.Shell;

/// <summary>
/// One command of the shell. <paramref name="Syntax"/> is what the help shows after the name. <paramref name="Flags"/> are separated by spaces, and one that
/// takes a value ends with a colon. <paramref name="Operands"/> is the number of other words required. <paramref name="RunAsync"/> fails by throwing
/// <see cref="ShellException"/>.
/// </summary>
internal sealed record ShellCommand(string Name, string Syntax, string Flags, int Operands, Func<ShellCall, Task> RunAsync)
{
    public string Usage => $"{Name} {Syntax}";
}
