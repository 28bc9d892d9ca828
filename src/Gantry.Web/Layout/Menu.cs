using Gantry.Model.Users;

namespace Gantry.Web.Layout;

/// <summary>The pages for the whole cluster. Each section is an entry of the menu, and its pages are its tabs.</summary>
public static class Menu
{
    /// <summary>Tabs and parts of pages, which only the search lists.</summary>
    public static IReadOnlyList<MenuPage> Parts { get; } =
    [
        new("ingress", "Routes and domains"),
        new("ingress", "Certificates", Role.Viewer),
        new("secrets?tab=configs", "Configs"),
        new("notifications", "Notifications, channels and silences", Role.Viewer),
        new("provisioning", "Operations", Role.Operator),
        new("backups", "Restore, off-site storage and recovery key", Role.Viewer),
        new("settings", "Profile, password and appearance"),
        new("settings?tab=tokens", "Tokens"),
        new("settings?tab=users", "Users", Role.Admin),
    ];

    public static IReadOnlyList<MenuSection> Sections { get; } =
    [
        new(
            "Stacks",
            Icons.Stacks,
            [new("", "Stacks"), new("services", "Services"), new("jobs", "Jobs"), new("logs", "Logs")]
        )
        {
            OtherPaths = ["stacks", "tasks", "deploy", "follow"],
        },
        new(
            "Activity",
            Icons.Activity,
            [
                new("activity", "Activity"),
                new("deployments", "Deployments"),
                new("events", "Events"),
                new("audit", "Audit", Role.Admin),
            ]
        ),
        new("Network", Icons.Network, [new("ingress", "Ingress"), new("networks", "Networks")]),
        new(
            "Data",
            Icons.Data,
            [
                new("volumes", "Volumes"),
                new("backups", "Backups", Role.Viewer),
                new("secrets", "Secrets"),
                new("images", "Images"),
            ]
        ),
        new(
            "Nodes",
            Icons.Nodes,
            [
                new("nodes", "Nodes", Role.Viewer),
                new("map", "Map", Role.Viewer),
                new("managers", "Managers", Role.Viewer),
                new("provisioning", "Provisioning", Role.Viewer),
            ]
        ),
        new(
            "Alerts",
            Icons.Alerts,
            [new("notifications", "Alerts", Role.Viewer), new("monitoring", "Monitoring", Role.Viewer)]
        ),
        new("Settings", Icons.Settings, [new("settings", "Settings")]),
    ];
}
