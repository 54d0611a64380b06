package io.mailraft.queue.model;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.node.ClusterConfig;
import io.mailraft.config.node.NodeConfig;
import io.mailraft.config.node.QueueConfig;
import io.mailraft.config.receiver.ReceiverSettings;

/**
 * Settings of a node's queue.
 *
 * @param node settings of this node
 * @param cluster settings of the cluster
 * @param queue limits of the queue
 * @param receivers settings for receivers where the cluster document has none; they determine when
 *     a delivery expires that cannot be attempted
 * @param addresses addresses and version that this node announces to the other nodes
 * @param documentSeed text of the first cluster document; used if the cluster has none yet
 */
public record QueueSettings(
    NodeConfig node,
    ClusterConfig cluster,
    QueueConfig queue,
    ReceiverSettings receivers,
    NodeAddresses addresses,
    String documentSeed) {}
