namespace Gantry.Cli.Client;

/// <summary>The contents of the context file.</summary>
/// <param name="Current">The context used if a command names none, or null for the default socket.</param>
internal sealed record CliContextFileContent(string? Current, IReadOnlyList<CliContextFileEntry> Contexts)
{
    public static readonly CliContextFileContent Empty = new(null, []);

    public CliContextFileEntry? Find(string name) => Contexts.FirstOrDefault(c => c.Name == name);

    /// <summary>Adds a context, or replaces the one with the same name.</summary>
    public CliContextFileContent With(CliContextFileEntry context) =>
        this with
        {
            Contexts = Find(context.Name) is null
                ? [.. Contexts, context]
                : [.. Contexts.Select(c => c.Name == context.Name ? context : c)],
        };

    /// <summary>
    /// Adds the context of a cluster, or replaces its existing one. If another cluster already uses the name, the new
    /// context becomes NAME-2.
    /// </summary>
    public CliContextFileContent WithCluster(CliContextFileEntry context)
    {
        var names = Enumerable.Range(1, Contexts.Count + 1).Select(n => n == 1 ? context.Name : $"{context.Name}-{n}");
        return With(
            context with
            {
                Name = names.First(n =>
                    Find(n) is not { } taken || taken.CertificateAuthority == context.CertificateAuthority
                ),
            }
        );
    }

    /// <summary>Replaces a CA in every context that has it.</summary>
    public CliContextFileContent WithAuthority(string before, string next) =>
        this with
        {
            Contexts =
            [
                .. Contexts.Select(c => c.CertificateAuthority == before ? c with { CertificateAuthority = next } : c),
            ],
        };

    public CliContextFileContent Without(string name) =>
        this with
        {
            Current = Current == name ? null : Current,
            Contexts = [.. Contexts.Where(c => c.Name != name)],
        };
}
