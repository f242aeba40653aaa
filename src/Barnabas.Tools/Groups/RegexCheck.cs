using Barnabas.Protocol.Patterns;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups;

/// <summary>
/// Checks whether brokers can evaluate a regular expression. They use RE2 syntax, which has no backreferences and no lookaround. Stateless.
/// </summary>
internal static class RegexCheck
{
    public static int Run(Invocation run, string pattern)
    {
        if (!TopicPattern.TryParse(pattern, out _, out string error))
        {
            (run.Results.Form == OutputForm.Json ? run.Context.Error : run.Out).WriteLine($"The regular expression `{pattern}` is invalid: {error.TrimEnd('.')}.");
            return ToolRunner.Failure;
        }

        run.Results.Tell($"The regular expression `{pattern}` is valid.");
        return 0;
    }
}
