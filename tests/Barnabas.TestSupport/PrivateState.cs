using System.Reflection;

namespace Barnabas.Tests;

/// <summary>
/// Damages the state of a machine as a bug would, to show that its invariants notice. A path names fields and automatic
/// properties, such as <c>_state.Role</c>.
/// </summary>
public static class PrivateState
{
    public static T Get<T>(object owner, string path) => (T)Follow(owner, path.Split('.'));

    public static void Set(object owner, string path, object? value)
    {
        string[] names = path.Split('.');
        object last = Follow(owner, names[..^1]);
        FieldOf(last, names[^1]).SetValue(last, value);
    }

    private static object Follow(object owner, string[] names) =>
        names.Aggregate(owner, static (current, name) => FieldOf(current, name).GetValue(current)!);

    private static FieldInfo FieldOf(object owner, string name)
    {
        const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
        Type type = owner.GetType();
        return type.GetField(name, Private)
            ?? type.GetField($"<{name}>k__BackingField", Private)
            ?? throw new MissingFieldException(type.Name, name);
    }
}
