namespace Gantry.Model.Volumes;

/// <summary>What every command says that gives up the data of a node which cannot be told (decision 0066).</summary>
public static class OldHomeWarning
{
    public const string Text =
        "A node that is down learns of this only from the cluster. If it boots while it reaches no manager and no other node, it starts its services again with the old data. Keep it off until it can reach them.";
}
