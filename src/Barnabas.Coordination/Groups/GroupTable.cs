namespace Barnabas.Coordination.Groups;

/// <summary>The groups of a shard by id. Owned by the shard's loop.</summary>
internal sealed class GroupTable
{
    private readonly Dictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Group> _managed = new(StringComparer.Ordinal);

    public IReadOnlyCollection<Group> All => _groups.Values;

    /// <summary>The groups whose partitions the coordinator assigns. A change of a topic does not concern the classic ones.</summary>
    public IReadOnlyCollection<Group> Managed => _managed.Values;

    public Group? Find(string id) => _groups.GetValueOrDefault(id);

    /// <summary>Adds a group, replacing any group with the same name.</summary>
    public void Put(Group group)
    {
        _groups[group.Id] = group;
        if (group.Type == GroupType.Classic)
        {
            _managed.Remove(group.Id);
        }
        else
        {
            _managed[group.Id] = group;
        }
    }

    public bool Remove(string id)
    {
        _managed.Remove(id);
        return _groups.Remove(id);
    }
}
