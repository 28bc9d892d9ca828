using Gantry.Model.Settings;

namespace Gantry.Model.Api;

/// <summary>A row of <see cref="ClusterSettingTable"/>.</summary>
/// <param name="Option">Of <c>gantry cluster update</c>.</param>
/// <param name="ValueName">What the help calls its value; null for a flag.</param>
public abstract record ClusterSetting(string Option, string? ValueName, string Help)
{
    /// <summary>The only words that the option takes; empty if it takes any.</summary>
    public IReadOnlyList<string> Choices { get; init; } = [];

    /// <summary>Returns the settings with what the request says about this one.</summary>
    public Func<ClusterSettings, ClusterUpdateRequest, ClusterSettings> Apply { get; init; } =
        (settings, _) => settings;

    /// <summary>Returns why the settings are refused; null if this one is valid.</summary>
    public Func<ClusterSettings, string?> Check { get; init; } = _ => null;

    /// <summary>Returns its text for <c>gantry cluster inspect</c> and for the event of a change; null if it is not set.</summary>
    public Func<ClusterItem, string?> Describe { get; init; } = _ => null;

    /// <summary>What the event says while it is not set.</summary>
    public string? UnsetText { get; init; }
}

/// <typeparam name="T">Decides how the option is parsed. A <see cref="long"/> is a size, such as <c>4g</c>.</typeparam>
public sealed record ClusterSetting<T>(string Option, string? ValueName, string Help)
    : ClusterSetting(Option, ValueName, Help)
{
    /// <summary>Puts the value of the option into a request.</summary>
    public required Func<ClusterUpdateRequest, T, ClusterUpdateRequest> Request { get; init; }
}
