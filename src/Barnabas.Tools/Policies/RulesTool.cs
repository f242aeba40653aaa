using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules</c>.</summary>
internal sealed class RulesTool : Tool
{
    internal const string RightsToChange = "DescribeConfigs and AlterConfigs on the cluster";

    internal override string Name => "rules";

    internal override string Summary => "Sets the rules that topics must follow, and protects topics.";

    internal override string[] Examples => ["set production prefix=prod. replicas=3.. protected=true", "list", "check"];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Tool> Verbs =>
        [new SetRuleVerb(), new ListRulesVerb(), new CheckRulesVerb(), new ExemptTopicVerb(), new DeleteRuleVerb()];

    internal override Task<int> RunAsync(Invocation run) => throw NoVerb();
}
