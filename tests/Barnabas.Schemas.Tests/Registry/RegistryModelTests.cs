using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Registry;
using static Barnabas.Schemas.Tests.Registry.TestRegistry;

namespace Barnabas.Schemas.Tests.Registry;

/// <summary>Random requests, with restarts on a compacted topic and keys in other spellings, against a list of versions.</summary>
public sealed class RegistryModelTests
{
    private static readonly string[] Subjects = ["a", "b", ":.x:a", ":.x:b"];

    [Fact]
    public void The_registry_agrees_with_the_model_and_never_reuses_an_id()
    {
        for (int seed = 0; seed < Tier.Choose(10, 15, 1000); seed++)
        {
            new Run(seed).Steps(150);
        }
    }

    private sealed record Row(string Subject, int Version, int Id, string Schema)
    {
        public bool Deleted { get; set; }
    }

    private sealed class Run(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly List<Row> _rows = [];
        private readonly Dictionary<bool, int> _highestIds = new() { [false] = 0, [true] = 0 };
        private TestRegistry _registry = new();

        public void Steps(int count)
        {
            _registry.SetLevel(":.__GLOBAL:", "NONE");
            for (int step = 0; step < count; step++)
            {
                string subject = Subjects[_random.Next(Subjects.Length)];
                Row[] rows = [.. _rows.Where(row => row.Subject == subject)];
                switch (_random.Next(12))
                {
                    case < 4:
                        Register(subject, rows, Record($"R{_random.Next(8)}"));
                        break;
                    case < 7:
                        DeleteVersion(subject, rows, _random.Next(1, rows.Length + 2), permanent: _random.Next(2) == 0);
                        break;
                    case < 10:
                        DeleteSubject(subject, rows, permanent: _random.Next(2) == 0);
                        break;
                    case 10 when rows.Length > 0:
                        Respell(rows[_random.Next(rows.Length)]);
                        break;
                    default:
                        var next = _registry.Compacted(keepTombstones: _random.Next(2) == 0);
                        Assert.Equal(_registry.Responses(), next.Responses());
                        _registry = next;
                        break;
                }

                var actual = _registry.Get("/schemas?subjectPrefix=:*:&deleted=true").Json.AsArray().Select(ToRow);
                Assert.True(_rows.ToHashSet().SetEquals(actual), $"Seed {seed} differs after step {step}.");
                Assert.Equal(_rows.DistinctBy(row => (InContext(row.Subject), row.Id)).Count(), _registry.State.SchemaCount);
                Assert.Equal(_rows.Where(row => !row.Deleted).DistinctBy(row => row.Subject).Count(), _registry.State.SubjectCount);
                Assert.Empty(_registry.Problems);
            }
        }

        private static bool InContext(string subject) => subject.StartsWith(':');

        private static Row ToRow(JsonNode? json) =>
            new((string)json!["subject"]!, (int)json["version"]!, (int)json["id"]!, (string)json["schema"]!) { Deleted = json["deleted"] is not null };

        private void Register(string subject, Row[] rows, string schema)
        {
            int id = _rows.Find(row => row.Schema == schema && InContext(row.Subject) == InContext(subject))?.Id ?? ++_highestIds[InContext(subject)];
            if (!rows.Any(row => row.Schema == schema && !row.Deleted))
            {
                _rows.Add(new Row(subject, rows.Select(row => row.Version).DefaultIfEmpty().Max() + 1, id, schema));
            }

            Assert.Equal((seed, id), (seed, _registry.Register(subject, schema)));
        }

        private void DeleteVersion(string subject, Row[] rows, int version, bool permanent)
        {
            var row = Array.Find(rows, row => row.Version == version);
            int expected = rows.Length == 0 ? 40401 : row is null ? 40402 : row.Deleted == permanent ? 200 : permanent ? 40407 : 40406;
            Delete($"/subjects/{subject}/versions/{version}", expected, [row!], permanent);
        }

        private void DeleteSubject(string subject, Row[] rows, bool permanent) =>
            Delete($"/subjects/{subject}", rows.Length == 0 ? 40401 : rows.All(
                row => row.Deleted) == permanent ? 200 : permanent ? 40405 : 40404, rows, permanent);

        private void Delete(string path, int expected, Row[] rows, bool permanent)
        {
            Assert.Equal((seed, expected), (seed, _registry.Delete($"{path}?permanent={permanent}").Code));
            foreach (var row in expected == 200 ? rows : [])
            {
                row.Deleted = true;
                _rows.RemoveAll(other => permanent && ReferenceEquals(other, row));
            }
        }

        /// <summary>Writes a version again as an older registry would, and perhaps deletes it under that spelling alone.</summary>
        private void Respell(Row row)
        {
            byte[] key = Encoding.UTF8.GetBytes(TakeoverTests.OldKey(row.Subject, row.Version) + new string(' ', _random.Next(2)));
            if (_random.Next(3) > 0)
            {
                _registry.Append(
                    [new RegistryRecord(key, Encoding.UTF8.GetBytes(TakeoverTests.Value(row.Subject, row.Version, row.Id, row.Schema, row.Deleted)))]);
                return;
            }

            _registry.Append([new RegistryRecord(key, null)]);
            _registry.Append(_registry.State.Repairs());
            _rows.Remove(row);
        }
    }
}
