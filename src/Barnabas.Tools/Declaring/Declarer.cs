using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;
using Barnabas.Tools.Policies;

namespace Barnabas.Tools.Declaring;

/// <summary>Expands the entries of a file or of the chart's values into a declaration. Owned by one task.</summary>
/// <param name="declaration">Receives the entries.</param>
/// <param name="onDeclared">Is told of each subject, and of each of its keys. The key of the subject itself is empty.</param>
internal sealed class Declarer(Declaration declaration, Action<Subject, string>? onDeclared = null)
{
    public void Add(DeclaredTopic topic)
    {
        onDeclared?.Invoke(Subject.Topic(topic.Name), "");
        declaration.Topics[topic.Name] = new NewTopic(topic.Name, topic.Partitions, topic.Replicas);
        if (topic.Partitions is not null || topic.Replicas is not null)
        {
            onDeclared?.Invoke(Subject.Topic(topic.Name), Subject.ShapeKeyOf(declaration.Topics[topic.Name]));
        }

        declaration.Settings[topic.Name] = topic.Settings();
        foreach (string key in declaration.Settings[topic.Name].Keys)
        {
            onDeclared?.Invoke(Subject.Topic(topic.Name), key);
        }
    }

    public void Add(DeclaredAcl acl)
    {
        foreach (AclBinding binding in acl.ToBindings())
        {
            onDeclared?.Invoke(Subject.Acl(binding), "");
            declaration.Acls.Add(binding);
        }
    }

    public void Add(DeclaredQuota quota)
    {
        string entity = quota.ToSubject();
        declaration.Quotas.TryAdd(entity, []);
        foreach (var (key, text) in quota.Config)
        {
            onDeclared?.Invoke(Subject.Quota(entity), key);
            declaration.Quotas[entity][key] = DeclaredQuota.LimitOf(key, text);
        }
    }

    public void AddTeam(string name, DeclaredTeam team)
    {
        team.ToAcls(name).ToList().ForEach(Add);
        team.ToQuotas().ToList().ForEach(Add);
    }

    public void AddRule(string name, string terms)
    {
        string key = TopicRule.KeyPrefix + name;
        onDeclared?.Invoke(Subject.Rule(key), key);
        declaration.Settings[SettingsPlan.Cluster][key] = RuleText.Merge("", terms);
    }
}
