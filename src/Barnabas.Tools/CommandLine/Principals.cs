using System.CommandLine;
using Barnabas.Protocol.Java;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads the principals that a flag names. Stateless.</summary>
internal static class Principals
{
    /// <exception cref="UsageException">A principal lacks its type or its name.</exception>
    public static string[] Of(Invocation run, Option<string[]> flag)
    {
        string[] principals = [.. run.All(flag).Select(JavaText.Trim).Distinct()];
        return principals.FirstOrDefault(static principal => principal.Split(':', 2) is not [{ Length: > 0 }, { Length: > 0 }]) is { } wrong
            ? throw new UsageException($"{flag.Name} is '{wrong}'; a principal has a type and a name, such as User:alice.")
            : principals;
    }
}
