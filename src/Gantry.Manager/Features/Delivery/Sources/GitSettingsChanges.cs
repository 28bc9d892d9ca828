using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Changes and compares the settings of a source. Settings are named by their options. Pure.</summary>
internal static class GitSettingsChanges
{
    /// <summary>The settings that choose what is deployed.</summary>
    private static readonly (string Option, Func<GitSettings, string> Format)[] Selection =
    [
        ("--git", settings => settings.Url),
        ("--ref", settings => $"{settings.Ref}"),
        ("--file", settings => Join(settings.Files)),
        ("--env-file", settings => Join(settings.EnvFiles)),
        ("--profile", settings => Join(settings.Profiles)),
        ("--project-directory", settings => $"{settings.ProjectDirectory}"),
        ("--prune", settings => settings.KeepsServices ? "false" : ""),
    ];

    private static readonly (string Option, Func<GitSettings, string> Format)[] All =
    [
        .. Selection,
        ("--interval", settings => $"{settings.Interval}"),
        ("--image-timeout", settings => $"{settings.ImageTimeout}"),
        ("--strict", settings => settings.IsStrict ? "true" : ""),
        ("--allow", settings => Join(settings.AllowRules)),
        ("--previews", settings => $"{settings.Previews?.Branches}"),
        ("--preview-domain", settings => $"{settings.Previews?.Domain}"),
        ("--preview-limit", settings => $"{settings.Previews?.Limit}"),
    ];

    public static GitSettings Apply(GitSettings settings, UpdateSourceRequest update) =>
        settings with
        {
            Ref = Replace(settings.Ref, update.Ref),
            Interval = update.Interval ?? settings.Interval,
            ImageTimeout = update.ImageTimeout ?? settings.ImageTimeout,
            Files = update.Files ?? settings.Files,
            EnvFiles = update.EnvFiles ?? settings.EnvFiles,
            Profiles = update.Profiles ?? settings.Profiles,
            ProjectDirectory = Replace(settings.ProjectDirectory, update.ProjectDirectory),
            KeepsServices = update.KeepsServices ?? settings.KeepsServices,
            IsStrict = update.IsStrict ?? settings.IsStrict,
            AllowRules = [.. (settings.AllowRules ?? []).Except(update.AllowRemove ?? []).Union(update.AllowAdd ?? [])],
        };

    /// <summary>Replaces the credentials that were given, and keeps the others.</summary>
    public static GitCredentials Apply(GitCredentials stored, GitCredentials? given)
    {
        if (given is null)
            return stored;
        var hasOnlyStatusToken = given is { Token: null, SshKey: null, StatusToken: not null };
        return (hasOnlyStatusToken ? stored : given) with
        {
            StatusToken = Replace(stored.StatusToken, given.StatusToken),
        };
    }

    /// <summary>Whether the settings choose other files or services.</summary>
    public static bool HasNewSelection(GitSettings before, GitSettings after) =>
        Array.Exists(Selection, setting => setting.Format(before) != setting.Format(after));

    /// <summary>Lists the settings that have chosen files or services, and would return to their defaults.</summary>
    public static List<string> ListDropped(GitSettings before, GitSettings after) =>
        [
            .. from setting in Selection
            where setting.Format(before).Length > 0 && setting.Format(after).Length == 0
            select $"{setting.Option} {setting.Format(before)}",
        ];

    /// <returns>One sentence for each changed setting.</returns>
    public static IEnumerable<string> Describe(GitSettings before, GitSettings after) =>
        from setting in All
        where setting.Format(before) != setting.Format(after)
        select $"The source's {setting.Option} changes from {Quote(setting.Format(before))} to {Quote(setting.Format(after))}.";

    private static string? Replace(string? current, string? given) => given is "" ? null : given ?? current;

    private static string Join(IReadOnlyList<string>? values) => string.Join(", ", values ?? []);

    private static string Quote(string value) => value.Length == 0 ? "the default" : $"'{value}'";
}
