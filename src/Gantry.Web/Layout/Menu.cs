using Gantry.Model.Users;
using MudBlazor;

namespace Gantry.Web.Layout;

/// <summary>The pages for the whole cluster. Each section is an entry of the menu, and its pages are its tabs.</summary>
public static class Menu
{
    public static IReadOnlyList<MenuSection> Sections { get; } =
    [
        new(
            "Stacks",
            Icons.Material.Outlined.Layers,
            [new("", "Stacks"), new("services", "Services"), new("jobs", "Jobs"), new("logs", "Logs")]
        )
        {
            OtherPaths = ["stacks", "tasks", "deploy", "follow"],
        },
        new(
            "Activity",
            Icons.Material.Outlined.Timeline,
            [new("deployments", "Deployments"), new("events", "Events"), new("audit", "Audit", Role.Admin)]
        ),
        new("Network", Icons.Material.Outlined.Public, [new("ingress", "Ingress"), new("networks", "Networks")]),
        new(
            "Data",
            Icons.Material.Outlined.Storage,
            [
                new("volumes", "Volumes"),
                new("backups", "Backups", Role.Viewer),
                new("secrets", "Secrets"),
                new("images", "Images"),
            ]
        ),
        new(
            "Nodes",
            Icons.Material.Outlined.Dns,
            [
                new("nodes", "Nodes", Role.Viewer),
                new("map", "Map", Role.Viewer),
                new("managers", "Managers", Role.Viewer),
                new("provisioning", "Provisioning", Role.Viewer),
            ]
        ),
        new(
            "Alerts",
            Icons.Material.Outlined.Notifications,
            [new("notifications", "Notifications", Role.Viewer), new("monitoring", "Monitoring", Role.Viewer)]
        ),
        new("Settings", Icons.Material.Outlined.Settings, [new("settings", "Settings")]),
    ];
}
